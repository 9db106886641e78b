package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.history.SlotHistory;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalSender;

/**
 * How long a slot's consumer has been silent or disconnected. The consumer is the connector or
 * standby that reads the slot. A connected consumer is silent while it sends no status updates.
 * While no consumer is connected, the slot is inactive.
 *
 * <p>The server's values for these two durations are precise, but have three limitations. They
 * start over when the server restarts. Only PostgreSQL 17 and later report how long a slot has been
 * inactive. And the time of a status update comes from the consumer's clock, which can differ from
 * the server's.
 *
 * <p>The monitor therefore also measures both durations itself, by comparing its successive polls.
 * The true duration is at least as long as this measurement. So if the server reports a shorter
 * duration, or none, the monitor uses its own measurement.
 *
 * @param silence time since the consumer's last status update; null if no consumer is connected, or
 *     if the monitor cannot see the walsender process that serves the consumer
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
   * How long the slot has been inactive. A slot that a standby syncs from the primary never has a
   * consumer, so the monitor always sees it as inactive. For such a slot, only the time that the
   * server reports is used.
   */
  static @Nullable Duration inactive(SlotSample slot, SlotHistory moves) {
    Duration told = slot.use().inactiveFor();
    return slot.isSyncedCopy() ? told : longer(told, moves.inactive());
  }

  private static Duration longer(@Nullable Duration told, Duration seen) {
    return told == null || told.compareTo(seen) < 0 ? seen : told;
  }
}
