package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * The reason for parking an event that has caused a task to fail. To <i>park</i> an event is to
 * list it in the table {@code outbox_held} for a later retry, so that the task can continue past
 * it.
 *
 * @param reason the text that operators see
 * @param mayConcernTopic whether the cause may lie in the topic instead of the event. If two events
 *     of one topic are parked within ten minutes, and this value is true for both, the relay makes
 *     all events of that topic wait in {@code outbox_held}.
 */
public record Culprit(String reason, boolean mayConcernTopic) {

  /**
   * The reason for parking an event that an SMT has dropped after a trial run. In a trial run, the
   * task passes an event through a second instance of each SMT, without sending it (see {@code
   * ChainProbe}).
   *
   * <p>Suppose that an SMT removes duplicates, and stores the event's ID during the trial run. When
   * the task then really sends the event, the SMT finds the ID and drops the event. To keep the
   * event from being lost, the relay parks it. The event stays parked until an operator acts,
   * because the relay does not retry it automatically.
   */
  public static final Culprit DROPPED = new Culprit("dropped-after-probe", false);

  /**
   * Returns the reason for an event on which Kafka, an SMT or a converter has failed with the named
   * exception.
   */
  public static Culprit failedWith(String exception) {
    return new Culprit(exception, true);
  }

  Decision.Hold hold() {
    return Decision.park(
        reason, "sending it failed with %s. [Hint: see outboxctl parked list]".formatted(reason));
  }

  /** Parks an event that is listed in {@code outbox_held}. */
  void recordIn(HeldStore store, RowKey key, String topic) throws SQLException {
    if (mayConcernTopic) {
      store.parkRefused(key, topic, reason);
    } else {
      store.update(List.of(new HeldStore.Update(key, topic, hold().reason())));
    }
  }
}
