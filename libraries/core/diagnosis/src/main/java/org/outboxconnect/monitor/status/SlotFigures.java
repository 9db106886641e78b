package org.outboxconnect.monitor.status;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.history.SlotPoint;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.monitor.sample.SlotStatistics;
import org.outboxconnect.monitor.verdict.Absence;

/**
 * The figures that the monitor shows for one slot. A figure is null if it is unknown or the slot
 * does not exist. A lost slot retains nothing, whatever positions it still shows.
 *
 * @param retainedBytes WAL that the server keeps for the slot
 * @param confirmedLagBytes WAL that could be decoded and isn't confirmed
 * @param pinnedBytes WAL kept although it is confirmed, because a transaction that began there is
 *     open
 * @param safeBytes how much more WAL can be written before the server may remove what the slot
 *     needs; negative once the server may remove that WAL
 * @param silence the time since the consumer's last status update. The server computes this time,
 *     so it includes the skew between the server's and the consumer's clocks. If the monitor itself
 *     has seen no new update for longer, that longer time is used
 * @param inactive how long the slot has been inactive, according to the server or the monitor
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

  /** The figures of a slot at its poll. */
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
