package org.outboxconnect.storeadmin.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.Finding;

/**
 * Administers one outbox.
 *
 * <p>The comments below use these terms:
 *
 * <ul>
 *   <li>A <i>parked</i> event is one that the relay has set aside because it cannot send the event.
 *   <li>A <i>held</i> event has to wait, for example behind a parked event.
 *   <li>A <i>bucket</i> is a group of aggregates. Polling relays divide the buckets among
 *       themselves.
 * </ul>
 */
public interface OutboxAdmin extends Installable {

  /**
   * The outbox's name as the user wrote it. On PostgreSQL, the name is qualified with its schema.
   */
  String name();

  /** Reads the outbox's current state. This is fast, however many events are stored. */
  Status status();

  /** Gives access to the outbox's parked events. */
  ParkedEvents parked();

  /**
   * Deletes the events that were published longer ago than the retention, and returns their number.
   */
  long cleanUp(Duration retention);

  /**
   * Returns the name of the setting that makes the store delete published events by itself. The
   * result is empty if the store does not do that.
   */
  default Optional<String> expiry() {
    return Optional.empty();
  }

  /**
   * Gives access to the outbox's replays, which send published events again.
   *
   * <p>The default implementation stores no history of replays. It only stores the replay's ID with
   * each replayed event, so it does not know when a replay first started. If an operator runs the
   * same replay again, the second run therefore cannot leave out the events that were written after
   * the first run started. It sends those events too.
   */
  default Replays replays() {
    return new RecordedReplays(this, Optional::empty, history -> {});
  }

  /**
   * Whether the outbox has an unfinished replay. This needs no more privileges than reading the
   * status.
   */
  default boolean isReplaying() {
    return replays().running().isPresent();
  }

  /**
   * Prepares a replay, which sends the selected published events again. The replay leaves out the
   * events that an earlier run with the same ID has already sent. The default implementation of
   * {@link #replays} builds on this method.
   *
   * <p>On PostgreSQL, the caller cannot choose the ID, because the database assigns replay IDs
   * itself. This method throws an exception there. Use {@link #replays} instead.
   *
   * @param id the replay's ID, which each replayed record carries in the header {@code
   *     outboxReplayId}
   * @param consumer the consumer that the replay is meant for, if any. Each replayed record names
   *     that consumer in the header {@code outboxReplayFor}
   */
  Replay replay(Selection selection, UUID id, @Nullable String consumer);

  /**
   * The state of an outbox. In an SQL database, ages are measured with the database's clock. In a
   * document store, they are measured with the clock of the machine that reads the status.
   *
   * @param waiting the number of unpublished events, counted up to 100,000 in an SQL database, and
   *     up to 10,000 in a document store. With a CDC relay, it is the larger of the pending rows
   *     and the held events, and is an estimate above 10,000.
   * @param oldestAge the age of the oldest unpublished event, not counting the events that are
   *     being replayed. It is zero if there is no such event
   * @param delay like {@code oldestAge}, but it ignores parked events; the events that wait behind
   *     a parked event still count
   * @param oldestParked the oldest parked event; null if none is parked, or if the login lacks the
   *     privilege to read it
   * @param lastErrorAge the age of the last publish error; null if there has been none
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
      List<Instance> instances,
      Relay relay) {

    /** Creates the status of an outbox that can only be polled. */
    public Status(
        long waiting,
        Duration oldestAge,
        Duration delay,
        long parked,
        ParkedEvents.@Nullable Parked oldestParked,
        long publishErrors,
        String lastError,
        @Nullable Duration lastErrorAge,
        List<Instance> instances) {
      this(
          waiting,
          oldestAge,
          delay,
          parked,
          oldestParked,
          publishErrors,
          lastError,
          lastErrorAge,
          instances,
          new Relay("polling", true, true, 0, null, List.of()));
    }
  }

  /**
   * How an outbox is relayed.
   *
   * @param kind the kind of relay: {@code polling}, {@code cdc} or {@code unknown}. The value is
   *     {@code switching} while the outbox moves between polling and CDC
   * @param isSetUp false if no relay has registered for the outbox yet, and no publication has
   *     included it
   * @param reportsProgress whether the relay reports how far it has published. If it does not,
   *     {@link Status#delay} is unknown
   * @param problemCode the code of the outbox's problem, such as {@code slot_missing}, or null if
   *     there is no problem. If there is a problem, the first entry of {@code findings} describes
   *     it, and has the rule name {@code outbox-problem}
   * @param findings the findings that are specific to the outbox's kind of store, such as a
   *     possible gap on PostgreSQL
   */
  record Relay(
      String kind,
      boolean isSetUp,
      boolean reportsProgress,
      long quarantined,
      @Nullable String problemCode,
      List<Finding> findings) {}

  /** A running polling relay, and the number of buckets whose events it publishes. */
  record Instance(String name, int buckets) {
    @Override
    public String toString() {
      return "%s (%d of 64 buckets)".formatted(name, buckets);
    }
  }

  /**
   * A filter for events. An event is selected if it matches all components of this record that are
   * not null.
   *
   * @param until the end of the time range, exclusive
   */
  record Selection(
      @Nullable List<String> ids,
      @Nullable String aggregateType,
      @Nullable String aggregateId,
      @Nullable String eventType,
      @Nullable Instant since,
      @Nullable Instant until) {}

  /**
   * A prepared replay. It includes only the events that were already stored when it was prepared.
   */
  interface Replay {

    /** The number of events that the replay has yet to send, by aggregate type. */
    Map<String, Long> remaining();

    /**
     * The number of matching events that the replay omits because they were discarded. A discarded
     * event is replayed only if it is selected by its ID.
     */
    long discarded();

    /**
     * The number of stored events that an earlier run with the same replay ID has already handed to
     * the relay. The number refers to the time at which this object was created.
     */
    default long sent() {
      return 0;
    }

    /**
     * Hands up to {@code limit} further events to the relay, and returns their number. Returns 0
     * when no events remain.
     */
    int advance(int limit);
  }
}
