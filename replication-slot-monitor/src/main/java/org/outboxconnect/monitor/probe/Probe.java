package org.outboxconnect.monitor.probe;

import java.sql.SQLException;

/**
 * One question to a server.
 *
 * @param <T> what the answer is read into
 */
interface Probe<T> {

  /** Asks; one statement in its own transaction. */
  T read(Session session) throws SQLException;
}
