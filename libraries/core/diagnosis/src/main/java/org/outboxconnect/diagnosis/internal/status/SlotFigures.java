package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.Absence;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.SlotStatistics;

/**
 * The figures that the monitor shows for one slot. A figure is null if it is unknown or the slot
 * does not exist. If PostgreSQL has invalidated the slot, the WAL distances and {@code
 * catalogXminAge} are null too. Such a slot retains nothing, even if {@code pg_replication_slots}
 * still shows positions for it.
 *
 * @param retainedBytes WAL that the server keeps for the slot
 * @param confirmedLagBytes WAL that is available for decoding, and that the slot's reader has not
 *     confirmed yet
 * @param pinnedBytes WAL that the slot's reader has confirmed, but that the server keeps because a
 *     transaction that began in that WAL is still open
 * @param safeBytes how many more bytes of WAL can be written before the server may remove WAL that
 *     the slot needs; negative if that point has been passed
 * @param silence the time since the slot's reader last sent a status update on its replication
 *     connection. This is the longer of two measurements. One is the server's, which uses the
 *     reader's timestamp in the update, and so includes any difference between the reader's clock
 *     and the server's. The other is the time for which the monitor has seen no new update
 * @param inactive how long the slot has been inactive, as reported by the server or as measured by
 *     the monitor
 * @param catalogXminAge the age, in transactions, of the oldest catalog row version that the slot
 *     retains
 * @param spilledBytes bytes written to disk to decode large transactions
 */
public record SlotFigures(
    @Nullable Long retainedBytes,
    @Nullable Long confirmedLagBytes,
    @Nullable Long pinnedBytes,
    @Nullable Long safeBytes,
    @Nullable Duration silence,
    @Nullable Duration inactive,
    @Nullable Long catalogXminAge,
    @Nullable Long spilledBytes) {

  private static final SlotFigures NONE =
      new SlotFigures(null, null, null, null, null, null, null, null);

  /** Returns the slot's figures as of the poll that its status comes from. */
  public static SlotFigures of(SlotStatus status) {
    SlotSample slot = status.assessment().sample();
    return slot == null ? NONE : of(status.look(), slot, status.assessment().absence());
  }

  private static SlotFigures of(Look look, SlotSample slot, Absence absence) {
    SlotStatistics statistics = look.sample().statisticsOf(slot.name()).orElse(null);
    SlotPoint point = SlotPoint.of(look.at(), slot, look.sample().position(), statistics);
    return new SlotFigures(
        point.retained(),
        point.behind(),
        point.pinned(),
        slot.isLost() || slot.wal().status() == null ? null : slot.wal().safeBytes(),
        absence.silence(),
        absence.inactive(),
        slot.isLost() ? null : slot.holds().catalogXminAge(),
        statistics == null ? null : statistics.spilledBytes());
  }
}
