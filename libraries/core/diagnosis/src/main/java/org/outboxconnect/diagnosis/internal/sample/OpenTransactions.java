package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes either the running or the prepared transactions that have a transaction ID. All
 * databases of the server are included, because an open write transaction in any database keeps
 * every logical slot from releasing WAL.
 *
 * @param count the number of these transactions
 * @param oldest the transaction that began first; null if there is none
 */
public record OpenTransactions(long count, @Nullable Oldest oldest) {

  /**
   * One transaction.
   *
   * @param age the time since the transaction began, by the server's clock
   * @param database the database in which it runs; null if its process is not connected to a
   *     database
   * @param who pid and application of a session, or the name of a prepared transaction
   */
  public record Oldest(Duration age, @Nullable String database, String who) {}
}
