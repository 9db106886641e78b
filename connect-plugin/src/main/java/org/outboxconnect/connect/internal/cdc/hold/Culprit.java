package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * Why the event at which a task has failed is parked.
 *
 * @param reason the text that operators see
 * @param mayConcernTopic whether a second such event holds the whole topic
 */
public record Culprit(String reason, boolean mayConcernTopic) {

  /** An SMT has dropped the event after a trial run on a copy of the SMTs (see {@code ChainProbe}), and may have taken it for a duplicate. Only an operator retries such an event. */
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
