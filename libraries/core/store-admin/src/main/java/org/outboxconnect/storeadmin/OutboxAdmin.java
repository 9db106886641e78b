package org.outboxconnect.storeadmin;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** One outbox. */
public interface OutboxAdmin extends Installable {

  /** As the user wrote it. */
  String name();

  /** The current state. It takes little time, however many events are stored. */
  Status status();

  /** Its parked events. */
  ParkedEvents parked();

  /** Deletes the events that were published longer ago than this, and returns their number. */
  long cleanUp(Duration retention);

  /**
   * Prepares to send published events again, except those that this replay has already sent.
   *
   * @param id the header {@code outboxReplayId}
   * @param consumer the header {@code outboxReplayFor}
   */
  Replay replay(Selection selection, UUID id, @Nullable String consumer);

  /**
   * The state of an outbox. Ages are by the store's clock.
   *
   * @param waiting unpublished events, counted up to 100,000
   * @param oldestAge of the oldest unpublished event that is no replay; zero if there is none
   * @param delay the same without parked events, but with the events that wait for them
   * @param oldestParked null if none is parked
   * @param lastErrorAge null if there has been no publish error
   * @param instances the running relays, each with the number of its buckets
   */
  record Status(
      long waiting,
      Duration oldestAge,
      Duration delay,
      long parked,
      ParkedEvents.@Nullable Parked oldestParked,
      long publishErrors,
      String lastError,
      @Nullable Duration lastErrorAge,
      List<Instance> instances) {}

  /** A relay that holds buckets. */
  record Instance(String name, int buckets) {
    @Override
    public String toString() {
      return "%s (%d of 64 buckets)".formatted(name, buckets);
    }
  }

  /**
   * Events that match all parts that are not null.
   *
   * @param until exclusive
   */
  record Selection(
      @Nullable List<String> ids,
      @Nullable String aggregateType,
      @Nullable String aggregateId,
      @Nullable String eventType,
      @Nullable Instant since,
      @Nullable Instant until) {}

  /** A replay of the events that were stored when it was prepared. */
  interface Replay {

    /** The number of events that it has yet to send, by aggregate type. */
    Map<String, Long> remaining();

    /** The number of matching events that it omits: a discarded event is sent only by its ID. */
    long discarded();

    /** Hands the next events to the relay, and returns their number; 0 at the end. */
    int advance(int limit);
  }
}
