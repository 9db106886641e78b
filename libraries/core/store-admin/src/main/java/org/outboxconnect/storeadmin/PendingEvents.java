package org.outboxconnect.storeadmin;

import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The stored events of one outbox that a relay has yet to deliver, parked or not. Not thread-safe.
 */
public interface PendingEvents {

  /** Passes each event to the action, after the earlier events of its aggregate. */
  void forEach(boolean withContent, Consumer<Pending> action);

  /**
   * Discards the selected events, and returns their number. An event that the relay is already
   * sending can still reach Kafka.
   */
  long discard(boolean withContent, Predicate<Pending> selected);

  /**
   * Corrects the selected events, lets the relay retry them, and returns their number. Both
   * functions receive the events with their content.
   *
   * @param correction returns the new texts for some of {@link ParkedEvents#COLUMNS}
   * @throws StoreAdminException if the store cannot make this correction and keep the order
   */
  long correct(Predicate<Pending> selected, Function<Pending, Map<String, String>> correction);

  /** What an event waits for. */
  enum State {
    /** The event waits for an operator. */
    PARKED,
    /** The event waits for an operator, and all events of its topic wait for it. */
    HOLDS_TOPIC,
    /** The event waits for a topic that is missing, or to which access is denied. */
    AWAITS_TOPIC,
    /** The event waits for another event, or for the relay. */
    QUEUED,
    /** The event was spilled and waits for the CDC relay. It cannot be changed until then. */
    SPILLED
  }

  /**
   * An event that has yet to be delivered.
   *
   * @param reason why it is parked, or awaits its topic
   * @param aggregate a key that identifies the event's aggregate; events with the same key are
   *     published in order
   * @param topic its topic; null unless the relay has recorded it
   * @param content its headers and payload, which may be null unless they were requested
   */
  record Pending(
      String id,
      State state,
      String reason,
      String aggregate,
      @Nullable String aggregateType,
      @Nullable String topic,
      ParkedEvents.Content content) {

    /** Creates an event of a polled store. The event is parked if it has a reason. */
    public static Pending polled(
        String id,
        @Nullable String reason,
        @Nullable String aggregateType,
        @Nullable String aggregateId,
        ParkedEvents.Content content) {
      return new Pending(
          id,
          reason == null ? State.QUEUED : State.PARKED,
          reason == null ? "queued" : reason,
          aggregateType + " " + aggregateId,
          aggregateType,
          null,
          content);
    }

    /** Whether it waits for an operator. */
    public boolean isParked() {
      return state == State.PARKED || state == State.HOLDS_TOPIC;
    }
  }
}
