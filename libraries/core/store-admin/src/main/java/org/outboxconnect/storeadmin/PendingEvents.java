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

  /** Passes each event after the earlier ones of its aggregate. */
  void forEach(boolean withContent, Consumer<Pending> action);

  /**
   * Gives the selected events up, and returns their number. One that is in flight can still arrive.
   */
  long discard(boolean withContent, Predicate<Pending> selected);

  /**
   * Corrects and releases the selected events, and returns their number. Both arguments get the
   * content.
   *
   * @param correction returns the new texts for some of {@link ParkedEvents#COLUMNS}
   * @throws StoreAdminException if the store cannot make this correction and keep the order
   */
  long correct(Predicate<Pending> selected, Function<Pending, Map<String, String>> correction);

  /** What an event waits for. */
  enum State {
    /** An operator. */
    PARKED,
    /** An operator, and all events of its topic wait for it. */
    HOLDS_TOPIC,
    /** A missing or denied topic. */
    AWAITS_TOPIC,
    /** Another event, or the relay. */
    QUEUED,
    /** The CDC relay, before which it cannot be changed. */
    SPILLED
  }

  /**
   * One event.
   *
   * @param reason why it is parked, or awaits its topic
   * @param aggregate is equal for events that leave in order
   * @param topic null unless the relay has recorded it
   * @param content may have null texts unless it was requested
   */
  record Pending(
      String id,
      State state,
      String reason,
      String aggregate,
      @Nullable String aggregateType,
      @Nullable String topic,
      ParkedEvents.Content content) {

    /** An event of a polled store, which is parked if it has a reason. */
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
