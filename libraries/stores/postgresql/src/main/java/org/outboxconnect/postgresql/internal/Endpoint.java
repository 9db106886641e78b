package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Opens a polling relay's connections to the PostgreSQL server. The relay can be a Connect task or
 * an embedded relay. An implementation's {@code toString} must not reveal secrets.
 */
public interface Endpoint extends Connections {

  /** The prefix of the {@code application_name} of a relay's main database session. */
  String APPLICATION = "outbox-polling";

  /**
   * Opens a connection. Pass true if the caller will use it to wait for notifications with {@code
   * LISTEN}.
   */
  Connection open(boolean listens) throws SQLException;

  @Override
  default Connection open() throws SQLException {
    return open(false);
  }

  /**
   * Returns the name of an embedded relay, or null for a Connect task. Callers also use the result
   * to distinguish the two kinds of relay, which apply the {@link SessionOptions} differently. A
   * task passes them as startup options when it connects. An embedded relay sets them after
   * connecting, once it has checked that the connection does not go through a pooler.
   */
  @Nullable String instance();

  /**
   * Whether the relay may keep a second connection open during a backlog, to mark events as
   * published.
   */
  default boolean allowsSecondConnection() {
    return true;
  }
}
