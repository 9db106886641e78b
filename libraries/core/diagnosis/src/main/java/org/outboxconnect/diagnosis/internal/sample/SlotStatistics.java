package org.outboxconnect.diagnosis.internal.sample;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decoding statistics of one logical slot, counted since the slot was created. The counters start
 * over if the slot is dropped and recreated under the same name. They also start over after a
 * server crash or a manual reset.
 *
 * @param spilledBytes the bytes that PostgreSQL wrote to disk during decoding, for transactions
 *     that were too large for memory. The number already rises while such a transaction is still
 *     open
 * @param streamedBytes bytes that were streamed to the slot's reader while their transaction was
 *     still open
 * @param totalTransactions the number of transactions that were decoded and handed to the slot's
 *     output plugin
 * @param reset when the statistics were reset manually; null if never
 */
public record SlotStatistics(
    long spilledBytes, long streamedBytes, long totalTransactions, @Nullable Instant reset) {}
