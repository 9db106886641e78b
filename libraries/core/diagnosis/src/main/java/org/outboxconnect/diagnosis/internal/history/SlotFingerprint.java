package org.outboxconnect.diagnosis.internal.history;

import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.SlotStatistics;

/**
 * The values from one poll of the monitor that help to recognize a slot. Comparing the fingerprints
 * of two polls reveals whether the slot was dropped and recreated in between.
 *
 * <p>{@code pg_replication_slots} shows neither a slot's age nor a unique ID. This class therefore
 * relies on the slot's decoding statistics, which are reset when the slot is recreated. On
 * PostgreSQL 17 and later, that reset is immediate.
 *
 * <p>The statistics also start over in two other cases, which must not be mistaken for a recreated
 * slot:
 *
 * <ul>
 *   <li>Someone has reset the statistics manually. This class recognizes a manual reset because the
 *       server records its time.
 *   <li>The server has crashed. The postmaster can survive a crash, so the server's start time does
 *       not always change. This class therefore recognizes a crash by two other signs. First, a
 *       crash resets all statistics, including those of the archiver and the tables. Second, a
 *       crash leaves the slot at the position that the last checkpoint saved, whereas a new slot
 *       starts at the end of WAL.
 * </ul>
 *
 * @param startedAt when the server started; null if unknown
 * @param statistics the slot's decoding statistics; null if unknown. They are also null before
 *     PostgreSQL 17, because those versions do not reset them immediately when a slot is recreated
 * @param countedSince when all of the server's statistics were last reset; null if unknown
 * @param confirmed the slot's confirmed LSN; null for a physical slot
 * @param keptFrom the LSN of the oldest WAL that the slot retains; null if the slot retains no WAL
 * @param head the server's end of WAL
 * @param inserted the number of rows inserted into the watched outboxes, according to the table
 *     statistics
 */
record SlotFingerprint(
    @Nullable Instant startedAt,
    @Nullable SlotStatistics statistics,
    @Nullable Instant countedSince,
    @Nullable Lsn confirmed,
    @Nullable Lsn keptFrom,
    Lsn head,
    long inserted) {

  private static final int STATISTICS_SINCE = 170000;

  static SlotFingerprint of(ServerSample sample, SlotSample slot) {
    boolean telling = sample.version() >= STATISTICS_SINCE && slot.identity().logical();
    return new SlotFingerprint(
        sample.around().identity().value().map(ServerIdentity::startedAt).orElse(null),
        telling ? sample.statisticsOf(slot.name()).orElse(null) : null,
        sample.around().archiver().value().map(Archiver::statisticsSince).orElse(null),
        slot.holds().confirmed(),
        slot.keptFrom(),
        sample.position().head(),
        inserted(sample));
  }

  private static long inserted(ServerSample sample) {
    return sample.outboxes().stream()
        .map(OutboxSample::statistics)
        .flatMap(statistics -> statistics.value().stream())
        .mapToLong(OutboxStatistics::inserted)
        .sum();
  }

  /**
   * Whether the slot was recreated since the previous poll, and may have skipped events as a
   * result. This method returns false if the old slot had already lost its WAL, because recreating
   * such a slot is the normal repair.
   */
  boolean isRecreatedSince(SlotFingerprint before) {
    return startedAt != null
        && startedAt.equals(before.startedAt)
        && inserted >= before.inserted
        && Objects.equals(countedSince, before.countedSince)
        && statisticsRestarted(before.statistics)
        && before.keptFrom != null // This is null if the old slot had lost its WAL.
        && keptFrom != null
        && keptFrom.compareTo(before.head) >= 0
        && skips(before.confirmed);
  }

  /**
   * Whether the new slot may have skipped events. That is the case if the new slot starts clearly
   * beyond {@code from}, the old slot's confirmed LSN, or if one of these two positions is unknown.
   * If the two positions are about the same, nothing was written in between, so no event can have
   * been skipped.
   */
  private boolean skips(@Nullable Lsn from) {
    return from == null || keptFrom == null || keptFrom.minus(from) > ServerHistory.RESIDUE_BYTES;
  }

  private boolean statisticsRestarted(@Nullable SlotStatistics before) {
    return statistics != null
        && before != null
        && statistics.totalTransactions() < before.totalTransactions()
        && (statistics.reset() == null || statistics.reset().equals(before.reset()));
  }
}
