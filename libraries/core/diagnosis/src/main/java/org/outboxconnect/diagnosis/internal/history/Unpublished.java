package org.outboxconnect.diagnosis.internal.history;

import static java.util.Comparator.naturalOrder;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.RelayStatus;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;

/**
 * Computes how long the events of an outbox have waited for their relay. The time comes from the
 * view {@code outbox_status}. If the schema or the connector is too old to report progress there,
 * the time is estimated.
 *
 * <p>Events can also wait as <i>fallback rows</i>, which stay in the outbox table because the slot
 * cannot deliver them.
 */
public final class Unpublished {

  private Unpublished() {}

  /**
   * Returns the age of the oldest waiting event, including fallback rows.
   *
   * @param outbox the data that the latest poll has read about the outbox
   * @param slot the history of the outbox's slot; null if the outbox uses no slot, or its slot is
   *     missing
   * @return zero if none is waiting; empty if unknown
   */
  public static Optional<Duration> oldest(OutboxSample outbox, @Nullable SlotHistory slot) {
    if (outbox.progress().isPresent()) {
      return outbox.progress().map(RelayStatus::maxEventAge);
    }
    Optional<Duration> kept = outbox.kept().map(WaitingRows::oldest);
    Optional<Duration> behind = behindSlot(outbox, slot);
    Optional<Duration> older =
        behind.map(age -> kept.filter(other -> other.compareTo(age) > 0).orElse(age));
    return switch (outbox.watch().mode()) {
      case POLLING -> behind;
      case ONE_TABLE -> slot != null && slot.isInactiveForUnknownTime() ? Optional.empty() : older;
      case RETAINED -> older;
      case TRANSIENT -> Stream.concat(kept.stream(), behind.stream()).max(naturalOrder());
      // In the mode WAL_MESSAGE, events are logical decoding messages. The mode CDC stands for any
      // write mode, so its events can be such messages too. The age of a message is unknown, and
      // only the age of fallback rows is known. If there are no fallback rows, the result is
      // unknown rather than zero, because a message may still be waiting.
      case WAL_MESSAGE, CDC -> kept.filter(age -> !age.isZero());
    };
  }

  /**
   * Returns the age of the oldest event that waits for the relay to read it from the slot, or from
   * the table if the outbox is polled. Fallback rows do not count. The age is normally the relay's
   * delay in the view {@code outbox_status}. If the view reports no progress of the relay, the way
   * to find the age depends on the write mode:
   *
   * <ul>
   *   <li>{@code RETAINED} rows stay in the table, so their age is read from the table.
   *   <li>{@code TRANSIENT} rows are deleted at once, so their age has to be estimated. The
   *       estimate is the time for which the table's count of inserts has grown while the relay has
   *       confirmed nothing to the slot.
   *   <li>Logical decoding messages leave no trace in the table, so their age is unknown.
   * </ul>
   *
   * @param outbox the data that the latest poll has read about the outbox
   * @param slot the history of the outbox's slot; null if the outbox uses no slot, or its slot is
   *     missing
   * @return zero if none is waiting; empty if unknown
   */
  public static Optional<Duration> behindSlot(OutboxSample outbox, @Nullable SlotHistory slot) {
    if (outbox.progress().isPresent()) {
      // The view reports one delay for the whole outbox. In two cases, the given slot may not be
      // the cause of that delay. First, a sharded outbox has several slots, and its delay is that
      // of the slowest shard. Second, the delay includes held events, which wait for a parked event
      // or an unavailable topic rather than for the slot. In both cases, cap the delay at the time
      // since the relay last confirmed a new position to this slot.
      boolean isOfSlot = outbox.slots().size() == 1 && !outbox.progress().get().holdsEvents();
      return outbox
          .progress()
          .map(RelayStatus::relayDelay)
          .map(
              delay ->
                  slot == null || isOfSlot
                      ? delay
                      : Collections.min(List.of(delay, slot.confirmedFlat())));
    }
    return switch (outbox.watch().mode()) {
      case RETAINED, POLLING -> outbox.waiting().value().map(WaitingRows::oldest);
      case TRANSIENT, ONE_TABLE ->
          slot == null || outbox.statistics().value().isEmpty()
              ? Optional.empty()
              : Optional.of(slot.inflow());
      case WAL_MESSAGE, CDC -> Optional.empty();
    };
  }
}
