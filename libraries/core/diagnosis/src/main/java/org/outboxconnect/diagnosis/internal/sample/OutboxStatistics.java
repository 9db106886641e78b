package org.outboxconnect.diagnosis.internal.sample;

import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL's statistics of an outbox table, including its partitions. They are read without
 * locking the table.
 *
 * @param rows the estimated number of rows
 * @param deadRows estimate of row versions that wait for vacuum
 * @param inserted rows inserted since the statistics were reset, rolled back ones included
 * @param deleted rows deleted since then
 * @param vacuumBlocker the transaction for which vacuum has kept many dead rows; null if there is
 *     none, or if it is not visible
 */
public record OutboxStatistics(
    long rows, long deadRows, long inserted, long deleted, @Nullable Blocker vacuumBlocker) {

  /** Creates the statistics of a table whose vacuum is not blocked. */
  public OutboxStatistics(long rows, long deadRows, long inserted, long deleted) {
    this(rows, deadRows, inserted, deleted, null);
  }

  /**
   * A transaction that began before the table's last vacuum, and is still open.
   *
   * @param process the ID of its server process; null if it is a prepared transaction
   */
  public record Blocker(OpenTransactions.Oldest transaction, @Nullable Integer process) {}
}
