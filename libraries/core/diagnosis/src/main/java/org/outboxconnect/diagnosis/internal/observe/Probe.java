package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;

/**
 * One query that the monitor runs on a database server. It is unrelated to the CDC relay's test
 * row, which is also called a probe.
 *
 * @param <T> the type of the result
 */
interface Probe<T> {

  /** Runs one statement in its own transaction. */
  T read(Session session) throws SQLException;
}
