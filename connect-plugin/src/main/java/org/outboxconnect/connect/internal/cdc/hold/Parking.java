package org.outboxconnect.connect.internal.cdc.hold;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.contract.internal.Hinted;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that a task with {@code on.violation=park} keeps when it reconnects to the slot: the
 * rules that decide whether an event can be sent, the counters, and what has been logged.
 *
 * <p>With this setting, the task <i>holds</i> an event that it cannot send yet, which means that it
 * lists the event in the table {@code outbox_held}. A held event is <i>parked</i> if it cannot be
 * sent at all until the cause has been fixed. To <i>release</i> a held event is to send it.
 */
public final class Parking {

  private static final Logger LOG = LoggerFactory.getLogger(Parking.class);
  private static final int MAX_LOGGED = 1_000;

  /** The task's metrics. */
  public record Counters(LongAdder held, LongAdder released, LongAdder parked) {}

  final Triage triage;
  final Delivery delivery;
  final Counters counters;

  /**
   * For each installation, the released events that have been sent but not deleted. A session can
   * fail before Kafka has acknowledged them, so the next session deletes them.
   */
  final Map<String, List<RowKey>> undeleted = new HashMap<>();

  private final Set<String> logged = new HashSet<>();

  public Parking(Triage triage, Delivery delivery, Counters counters) {
    this.delivery = delivery;
    this.triage = triage;
    this.counters = counters;
  }

  /**
   * Reports why the task has parked an event without sending it. The cause becomes the outbox's
   * latest publish error, which the alert quotes. An event that fails a send has such an error
   * already.
   */
  void reportCause(String eventId, String topic, Decision.Hold hold) {
    if (hold.reason().state() == HeldState.PARKED) {
      String cause = Hinted.parse(hold.explanation()).problem();
      delivery
          .reports()
          .error("Parked event [%s] for topic [%s]: %s.".formatted(eventId, topic, cause));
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
      // An event for an unavailable partition is held in the state QUEUED, with the reason
      // topic_unavailable. The view outbox_status looks for that reason, but only among the oldest
      // QUEUED events, and could therefore miss the problem. To make sure that operators see it,
      // also count a publish error, which the task later writes to the database.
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
