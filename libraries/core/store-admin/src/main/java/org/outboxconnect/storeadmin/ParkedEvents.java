package org.outboxconnect.storeadmin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The events of one outbox that wait for an operator. */
public interface ParkedEvents {

  /**
   * The oldest first.
   *
   * @param ids null for all
   */
  List<Parked> list(@Nullable List<String> ids, long limit);

  /** A stored event. */
  Optional<Event> describe(String id);

  /** Where a document store keeps it. Empty where the ID is enough to find it. */
  default Optional<Stored> stored(String id) {
    return Optional.empty();
  }

  /** Its headers and payload. */
  Optional<Content> content(String id);

  /** Lets the relay try these events again. */
  void release(List<String> ids);

  /** Marks these events as published without sending them, if they are still parked. */
  void discard(List<String> ids);

  /** Why and since when an event is parked. */
  record Parked(
      String id, String outbox, String reason, int attempts, Instant firstAt, Instant lastAt) {}

  /** An event without its content. */
  record Event(
      String aggregateType,
      String aggregateId,
      String eventType,
      Instant createdAt,
      long payloadBytes,
      long laterEventsWaiting) {}

  /**
   * An item of a document store.
   *
   * @param sequence 0 if it is invalid
   * @param invalidField null if all fields are valid
   */
  record Stored(String key, long sequence, @Nullable String invalidField) {}

  /** The stored texts. */
  record Content(@Nullable String headers, @Nullable String payload) {}
}
