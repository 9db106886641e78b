package org.outboxconnect.connect.internal.cdc.hold;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that a task with {@code on.violation=park} keeps when it reconnects: the rules that
 * decide whether an event can be sent, the counters, and what has been logged.
 */
public final class Parking {

  private static final Logger LOG = LoggerFactory.getLogger(Parking.class);
  private static final int MAX_LOGGED = 1_000;

  /** The task's metrics. */
  public record Counters(LongAdder held, LongAdder released, LongAdder parked) {}

  final Triage triage;
  final Delivery delivery;
  final Counters counters;
  private final Set<String> logged = new HashSet<>();
  private long omitted;

  public Parking(Triage triage, Delivery delivery, Counters counters) {
    this.delivery = delivery;
    this.triage = triage;
    this.counters = counters;
  }

  /** Logs that the slot has redelivered a discarded event. Call it on the task's thread. */
  void reportOmitted(String eventId) {
    if (omitted++ < MAX_LOGGED) {
      LOG.info(
          "Omitting event [{}], which the slot repeats although an operator has discarded it, or its retry was delivered",
          eventId);
    }
  }

  /**
   * Reports that an event has been held or parked. It counts every parked event, but logs only the
   * first event for each combination of cause and topic. Call it on the task's thread.
   */
  void report(String eventId, String topic, Decision.Hold hold) {
    boolean isParked = hold.reason().state() == HeldState.PARKED;
    if (isParked) {
      counters.parked.increment();
    }
    if (!hold.explanation().isEmpty()
        && logged.size() < MAX_LOGGED
        && logged.add(hold.reason() + topic)) {
      LOG.warn(
          "{} event [{}] for topic [{}]: {} Further such events are only counted",
          isParked ? "Parked" : "Holding",
          eventId,
          topic,
          hold.explanation());
      // Also report an unavailable partition as a publish error. Without this report, the outbox's
      // status could miss the problem. The status does look for unavailable partitions among the
      // stored reasons of held events. However, it examines only the oldest events in the state
      // QUEUED, and only from schema version V26 on.
      if (hold.equals(Decision.AWAIT_PARTITION)) {
        delivery
            .reports()
            .error(
                "Event [%s] for topic [%s] is held, like all others of its partition: %s"
                    .formatted(eventId, topic, hold.explanation()));
      }
    }
  }
}
