package org.outboxconnect.test;

import java.sql.SQLException;
import java.util.List;

/** The events that are committed to one outbox after the feed was opened. */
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
