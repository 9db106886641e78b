package org.outboxconnect.monitor.probe;

import java.sql.SQLException;

/**
 * One query of a server.
 *
 * @param <T> the type of the result
 */
interface Probe<T> {

  /** Runs one statement in its own transaction. */
  T read(Session session) throws SQLException;
}
