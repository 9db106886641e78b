package org.outboxconnect.storeadmin.internal;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The stored events of one outbox that a relay has yet to deliver, parked or not. In the methods
 * below, {@code withContent} requests the events' headers and payloads. Not thread-safe.
 */
public interface PendingEvents {

  /** Passes each pending event to the action. The events of one aggregate are passed in order. */
  void forEach(boolean withContent, Consumer<Pending> action);

  /**
   * Adds the pending events with these IDs, so that they can be discarded. Only PostgreSQL's CDC
   * relay needs this, because its backlog is not listed.
   */
  default PendingEvents including(List<String> ids) {
    return this;
  }

  /**
   * Discards the selected events, and returns their number. An event that the relay is already
   * sending can still reach Kafka.
   */
  long discard(boolean withContent, Predicate<Pending> selected);

  /**
   * Corrects the selected events, lets the relay retry them, and returns their number. Both {@code
   * selected} and {@code correction} receive the events with their headers and payloads.
   *
   * @param correction returns an event's new values as strings, by column name. Each name must be
   *     in {@link ParkedEvents#COLUMNS}
   * @throws StoreAdminException if the store cannot make this correction without risking the order
   *     of events
   */
  long correct(Predicate<Pending> selected, Function<Pending, Map<String, String>> correction);

  /** What an event waits for. */
  enum State {
    /** The event waits for an operator. */
    PARKED,
    /**
     * The event waits for an operator, and all other events of its topic wait behind this event.
     */
    HOLDS_TOPIC,
    /** The event waits for a topic that is missing, or to which access is denied. */
    AWAITS_TOPIC,
    /** The event waits for another event, or for the relay. */
    QUEUED
  }

  /**
   * An event that has yet to be delivered.
   *
   * @param reason why the event is parked, or why it waits for its topic
   * @param aggregate a key that identifies the event's aggregate; events with the same key are
   *     published in order
   * @param topic the event's topic; null unless the relay has recorded it
   * @param content the event's headers and payload. Both may be null if the caller has not
   *     requested them with {@code withContent}
   */
  record Pending(
      String id,
      State state,
      String reason,
      String aggregate,
      @Nullable String aggregateType,
      @Nullable String topic,
      ParkedEvents.Content content) {

    /**
     * Creates a pending event of an outbox that a polling relay reads. The event is parked if
     * {@code reason} is not null, and queued if it is null.
     */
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

    /** Whether the event waits for an operator. */
    public boolean isParked() {
      return state == State.PARKED || state == State.HOLDS_TOPIC;
    }
  }
}
