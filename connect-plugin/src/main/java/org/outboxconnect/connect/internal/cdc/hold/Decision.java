package org.outboxconnect.connect.internal.cdc.hold;

import org.apache.kafka.connect.errors.DataException;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.records.internal.guard.Violation;

/** What happens to an event now. */
sealed interface Decision {

  Send SEND = new Send();

  /** An earlier event is held, so this one has to be. That is not worth a line in the log. */
  Hold QUEUE = new Hold(new HeldStore.HoldReason(HeldState.QUEUED, null), "");

  /** Earlier releases know no state for this, so it is a queued event with a reason. */
  Hold AWAIT_PARTITION =
      new Hold(
          new HeldStore.HoldReason(HeldState.QUEUED, "topic_unavailable"),
          "its partition has no leader, or too few in-sync replicas. [Hint: check the brokers, and the topic's min.insync.replicas]");

  /** It goes to the gate. */
  record Send() implements Decision {}

  /**
   * It goes to the table, or stays there.
   *
   * @param explanation for the log, without content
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

  /** Only the task's own {@code DataException} is known not to quote the event. */
  static Hold park(RuntimeException failure) {
    String name = failure.getClass().getSimpleName();
    return park(
        name, failure instanceof DataException ? String.valueOf(failure.getMessage()) : name + ".");
  }

  static Hold awaitTopic(HeldState state, String explanation) {
    return new Hold(new HeldStore.HoldReason(state, null), explanation);
  }
}
