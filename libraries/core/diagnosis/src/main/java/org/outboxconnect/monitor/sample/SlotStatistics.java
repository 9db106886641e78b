package org.outboxconnect.monitor.sample;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decoding statistics of one logical slot, counted since the slot was created. A decrease without a
 * server restart means that another slot of the same name has taken its place.
 *
 * @param spilledTransactions transactions that were too large for memory
 * @param spilledBytes bytes written to disk for them; rises while such a transaction is still open
 * @param streamedBytes bytes sent before the transaction's end
 * @param totalTransactions transactions decoded and handed to the plugin
 * @param totalBytes the size of those transactions
 * @param reset when the statistics were reset manually; null if never
 */
public record SlotStatistics(
    long spilledTransactions,
    long spilledBytes,
    long streamedBytes,
    long totalTransactions,
    long totalBytes,
    @Nullable Instant reset) {

  /** Creates statistics that were never reset. */
  public SlotStatistics(
      long spilledTransactions,
      long spilledBytes,
      long streamedBytes,
      long totalTransactions,
      long totalBytes) {
    this(spilledTransactions, spilledBytes, streamedBytes, totalTransactions, totalBytes, null);
  }
}
