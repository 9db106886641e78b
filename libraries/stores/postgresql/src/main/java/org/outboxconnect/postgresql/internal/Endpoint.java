package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** How a polling relay, in a Connect task or embedded, reaches the PostgreSQL server. Its {@code toString} has no secrets. */
public interface Endpoint extends Connections {

  /** The name of a relay's main session starts with this. */
  String APPLICATION = "outbox-polling";

  /** Opens a connection, which will wait for notifications if it listens. */
  Connection open(boolean listens) throws SQLException;

  @Override
  default Connection open() throws SQLException {
    return open(false);
  }

  /**
   * The name of an embedded relay; null for a Connect task. A task's connections start with the
   * {@link SessionOptions}, and an embedded relay sets them once it has ruled out a pooler.
   */
  @Nullable String instance();

  /** Whether the relay may keep a second connection during a backlog. */
  default boolean allowsSecondConnection() {
    return true;
  }
}
