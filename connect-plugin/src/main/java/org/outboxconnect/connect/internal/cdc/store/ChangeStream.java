package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The stream of changes that the CDC relay reads from the slot, starting at the slot's current
 * position. A stream lasts until the relay reconnects.
 */
public interface ChangeStream extends AutoCloseable {

  /**
   * Returns the next changes in the form of Debezium's change events, each with a {@link Position}
   * as its offset. If no change arrives within a short time, the list is empty.
   */
  List<SourceRecord> poll() throws SQLException, InterruptedException;

  /**
   * Returns an LSN before which every committed change has been polled, or 0 if the reader cannot
   * tell. In the one-table setup, it follows the WAL even while no change arrives.
   */
  default long completeLsn() {
    return 0;
  }

  /**
   * Throws if the stream may have omitted a change that was written to an outbox. The argument is a
   * hash of the publication's tables.
   *
   * <p>When the relay connects, it gives Debezium a list of tables to exclude, because those tables
   * are unrelated to any outbox. If a table on that list is later added to the publication,
   * Debezium still omits the table's changes. The exception makes the task reconnect with a new
   * list, and the slot then redelivers the omitted changes.
   */
  default void verify(long publishedTables) throws SQLException {}

  /** Lets the slot advance to the commit LSN of a position. Any thread may call it. */
  void confirm(Position position) throws SQLException, InterruptedException;

  @Override
  void close();
}
