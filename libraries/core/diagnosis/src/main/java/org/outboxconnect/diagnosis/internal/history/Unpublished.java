package org.outboxconnect.diagnosis.internal.history;

import static java.util.Comparator.naturalOrder;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Computes how long the events of an outbox have waited for their relay. The time comes from the
 * view {@code outbox_status}. If no relay reports its progress there, the time is estimated.
 */
public final class Unpublished {

  private Unpublished() {}

  /**
   * Returns the age of the oldest waiting event. In the one-table setup, that includes the rows
   * that stayed.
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
    Optional<Duration> behind = behindSlot(outbox, slot);
    Stream<Duration> rows = outbox.waiting().value().map(WaitingRows::oldest).stream();
    Optional<Duration> older = Stream.concat(rows, behind.stream()).max(naturalOrder());
    return switch (outbox.watch().mode()) {
      case POLLING, RETAINED, CDC -> behind;
      case TRANSIENT -> older;
      case ONE_TABLE ->
          behind.isEmpty() || (slot != null && slot.isInactiveForUnknownTime())
              ? Optional.empty()
              : older;
    };
  }

  /**
   * Returns the age of the oldest event that waits for the relay to read it from the slot, or from
   * the table if the outbox is polled. The age is normally the relay's delay in the view {@code
   * outbox_status}. If the view reports no progress of the relay, the age is read from the table.
   *
   * <p>In the one-table setup, a writer deletes its {@code TRANSIENT} rows at once, so their age
   * has to be estimated. The estimate is the time for which the table's count of inserts has grown
   * while the relay has confirmed nothing to the slot.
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
          .map(delay ->
              slot == null || isOfSlot
                  ? delay
                  : Collections.min(List.of(delay, slot.confirmedFlat())));
    }
    Optional<Duration> oldestRow = outbox.waiting().value().map(WaitingRows::oldest);
    if (outbox.keepsRows()) {
      return oldestRow;
    }
    return switch (outbox.watch().mode()) {
      case RETAINED, POLLING -> oldestRow;
      case TRANSIENT, ONE_TABLE ->
          slot == null || outbox.statistics().value().isEmpty()
              ? Optional.empty()
              : Optional.of(slot.inflow());
      case CDC -> Optional.empty();
    };
  }
}
