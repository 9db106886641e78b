package org.outboxconnect.diagnosis.internal.history;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerPosition;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.SlotStatistics;

/**
 * A slot's WAL distances at one poll, in bytes. A distance is the number of bytes between two LSNs.
 * A value is null if it does not exist for this slot, or if a missing privilege hides it.
 *
 * @param at the time of the poll
 * @param retained the distance from the oldest WAL that the slot retains to the end of WAL
 * @param behind the distance from the slot's confirmed LSN to the end of the WAL that can be
 *     decoded
 * @param pinned the distance from the oldest WAL that the slot retains to the slot's confirmed LSN
 * @param spilled the bytes that logical decoding has spilled to temporary files or streamed,
 *     according to the slot's statistics
 * @param transactions the number of decoded transactions, according to the slot's statistics
 */
public record SlotPoint(
    Instant at,
    @Nullable Long retained,
    @Nullable Long behind,
    @Nullable Long pinned,
    @Nullable Long spilled,
    @Nullable Long transactions) {

  /** Measures a slot. */
  public static SlotPoint of(
      Instant at, SlotSample slot, ServerPosition position, @Nullable SlotStatistics statistics) {
    Lsn kept = slot.keptFrom();
    Lsn confirmed = slot.isLost() ? null : slot.holds().confirmed();
    return new SlotPoint(
        at,
        distance(kept, position.head()),
        distance(confirmed, position.decodable()),
        distance(kept, confirmed),
        statistics == null ? null : statistics.spilledBytes() + statistics.streamedBytes(),
        statistics == null ? null : statistics.totalTransactions());
  }

  private static @Nullable Long distance(@Nullable Lsn from, @Nullable Lsn to) {
    return from == null || to == null ? null : to.minus(from);
  }
}
