package org.outboxconnect.storeadmin;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The events of one outbox that wait for an operator. */
public interface ParkedEvents {

  /** The columns that can be corrected. */
  List<String> COLUMNS =
      List.of("aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /**
   * The oldest first.
   *
   * @param ids null for all
   */
  List<Parked> list(@Nullable List<String> ids, long limit);

  /** By the ID of a parked event. It omits what the login may not read. */
  default Map<String, Destination> destinations(List<String> ids) {
    return Map.of();
  }

  /** A stored event. */
  Optional<Event> describe(String id);

  /** Where a document store keeps it. Empty where the ID is enough to find it. */
  default Optional<Stored> stored(String id) {
    return Optional.empty();
  }

  /** Its headers and payload. */
  Optional<Content> content(String id);

  /**
   * Replaces columns of an event, which stays parked.
   *
   * @param columns the new texts, for some of {@link #COLUMNS}
   */
  default void correct(String id, Map<String, String> columns) {
    throw new StoreAdminException(
        StoreAdminException.Kind.REFUSED,
        "Events in this kind of store cannot be corrected by this command, so nothing was retried",
        "edit the item with the store's own client (parked show prints its key), then retry it without corrections");
  }

  /** Lets the relay try these events again. */
  void release(List<String> ids);

  /** Gives these events up, if they are still parked. A stored one is marked as published. */
  void discard(List<String> ids);

  /** These events together with those that wait. Empty if the installed schema cannot list them. */
  default Optional<PendingEvents> pending() {
    return Optional.empty();
  }

  /** Why and since when an event is parked. */
  record Parked(
      String id, String outbox, String reason, int attempts, Instant firstAt, Instant lastAt) {}

  /**
   * What decides where an event goes.
   *
   * @param topic null unless the relay has recorded it
   */
  record Destination(@Nullable String aggregateType, @Nullable String topic) {}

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
