package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * The reason for parking an event that has caused a task to fail.
 *
 * @param reason the text that operators see
 * @param mayConcernTopic whether the cause may lie in the topic instead of the event. If so, a
 *     second event of that topic that fails in this way makes the relay hold all events of the
 *     topic.
 */
public record Culprit(String reason, boolean mayConcernTopic) {

  /**
   * An SMT has dropped the event after a trial run on a copy of the SMTs (see {@code ChainProbe}),
   * possibly because the trial run made the SMT take the event for a duplicate. Only an operator
   * retries such an event.
   */
  public static final Culprit DROPPED = new Culprit("dropped-after-probe", false);

  /** Kafka, an SMT or a converter has failed for the event, with an exception of this name. */
  public static Culprit failedWith(String exception) {
    return new Culprit(exception, true);
  }

  Decision.Hold hold() {
    return Decision.park(
        reason, "sending it failed with %s. [Hint: see outboxctl parked list]".formatted(reason));
  }

  /** Parks the stored event that has this sequence number. */
  void recordIn(HeldStore store, long sequence, String topic) throws SQLException {
    if (mayConcernTopic) {
      store.parkRefused(sequence, topic, reason);
    } else {
      store.update(List.of(new HeldStore.Update(sequence, topic, hold().reason())));
    }
  }
}
