package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.history.SlotHistory;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.monitor.sample.WalSender;

/**
 * How long a slot's consumer has been silent or disconnected. The server's values are exact but
 * incomplete: they reset when the server restarts, exist for inactive slots only from PostgreSQL
 * 17, and date status updates by the consumer's clock. If the monitor has observed a longer time,
 * that time is used; it is a lower bound.
 *
 * @param silence time since the consumer's last status update; null if no consumer is connected, or
 *     its walsender is not visible
 * @param inactive how long the slot has been inactive; null while it is active
 */
public record Absence(@Nullable Duration silence, @Nullable Duration inactive) {

  /** The value for a missing slot, for which neither time is known. */
  public static final Absence UNKNOWN = new Absence(null, null);

  static Absence of(SlotSample slot, SlotHistory moves) {
    return new Absence(
        slot.sender().value().map(sender -> silence(sender, moves)).orElse(null),
        slot.use().active() ? null : inactive(slot, moves));
  }

  /**
   * How long the consumer has been silent. A consumer that has never sent a status update counts as
   * silent since it connected.
   */
  private static Duration silence(WalSender sender, SlotHistory moves) {
    return sender.replyTime() == null ? moves.samePid() : longer(sender.replyAge(), moves.silent());
  }

  /**
   * How long the slot has been inactive. A synced copy on a standby never has a consumer, so only
   * the server's value applies to it.
   */
  static @Nullable Duration inactive(SlotSample slot, SlotHistory moves) {
    Duration told = slot.use().inactiveFor();
    return slot.isSyncedCopy() ? told : longer(told, moves.inactive());
  }

  private static Duration longer(@Nullable Duration told, Duration seen) {
    return told == null || told.compareTo(seen) < 0 ? seen : told;
  }
}
