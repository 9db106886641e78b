package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * How a polling relay, in a Connect task or embedded, reaches the PostgreSQL server. Its {@code
 * toString} has no secrets.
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
   * The name of an embedded relay; null for a Connect task. The two also apply the {@link
   * SessionOptions} differently. A task passes them as startup options when it connects. An
   * embedded relay sets them after connecting, once it has checked that the connection does not go
   * through a pooler.
   */
  @Nullable String instance();

  /** Whether the relay may keep a second connection during a backlog. */
  default boolean allowsSecondConnection() {
    return true;
  }
}
