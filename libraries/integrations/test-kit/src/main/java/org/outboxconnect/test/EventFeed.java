package org.outboxconnect.test;

import java.sql.SQLException;
import java.util.List;

/**
 * Supplies an {@link OutboxRecorder} with the events that are committed to one outbox after this
 * feed was opened.
 */
interface EventFeed {

  /** Returns the events that were committed since the previous call, in commit order. */
  List<CommittedEvent> read() throws SQLException;

  /**
   * Returns identifiers, such as PostgreSQL's virtual transaction IDs, of the open transactions
   * that may have written events.
   */
  List<String> openTransactions() throws SQLException;

  /**
   * Releases what the feed holds in its database session, because the connection may return to a
   * pool.
   */
  void close() throws SQLException;
}
