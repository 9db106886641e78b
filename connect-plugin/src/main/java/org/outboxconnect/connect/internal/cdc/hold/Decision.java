package org.outboxconnect.connect.internal.cdc.hold;

import org.apache.kafka.connect.errors.DataException;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.records.internal.guard.Violation;

/**
 * The decision whether an event is sent now or held. To hold an event is to list its row, so that
 * the relay sends it later.
 */
sealed interface Decision {

  Send SEND = new Send();

  /**
   * Holds an event that has to wait for another event. Usually, the other event is an earlier one
   * that is already held. The explanation is empty, which keeps this decision out of the log.
   */
  Hold QUEUE = new Hold(new HeldStore.HoldReason(HeldState.QUEUED, null), "");

  /**
   * Holds an event until its partition is available. The event is stored as {@code QUEUED}, with
   * the reason {@code topic_unavailable}.
   */
  Hold AWAIT_PARTITION =
      new Hold(
          new HeldStore.HoldReason(HeldState.QUEUED, "topic_unavailable"),
          "its partition has no leader, or too few in-sync replicas. [Hint: check the brokers, and the topic's min.insync.replicas]");

  /** The event goes to the task's send queue, and from there to Kafka. */
  record Send() implements Decision {}

  /**
   * The event goes to the table of held events, or stays there.
   *
   * @param explanation the text for the log, without the event's content
   */
  record Hold(HeldStore.HoldReason reason, String explanation) implements Decision {}

  static Hold park(String rule, String explanation) {
    return new Hold(new HeldStore.HoldReason(HeldState.PARKED, rule), explanation);
  }

  static Hold park(Violation violation) {
    return park(
        violation.rule().toString(),
        "rule [%s], %s. [Hint: %s, then run outboxctl parked retry]"
            .formatted(violation.rule(), violation.reason(), violation.hint()));
  }

  /**
   * Returns the decision to park an event that has caused this exception. The explanation includes
   * the exception's message only if the exception is a {@code DataException}. The task creates
   * those messages itself, and they do not quote the event. The message of any other exception
   * might put the event's content into the log.
   */
  static Hold park(RuntimeException failure) {
    String name = failure.getClass().getSimpleName();
    return park(
        name, failure instanceof DataException ? String.valueOf(failure.getMessage()) : name + ".");
  }

  static Hold awaitTopic(HeldState state, String explanation) {
    return new Hold(new HeldStore.HoldReason(state, null), explanation);
  }
}
