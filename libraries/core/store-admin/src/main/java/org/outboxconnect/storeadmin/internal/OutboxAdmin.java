package org.outboxconnect.storeadmin.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
  RelayStatus status();

  /** Gives access to the outbox's parked events. */
  ParkedEvents parked();

  /** Looks up the newest stored events that match, in any state. It can scan the whole outbox. */
  List<OutboxEntry> entries(OutboxEntry.Filter filter, int limit);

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
   * @param target the consumer that the replay is meant for, if any. Each replayed record names
   *     that consumer in the header {@code outboxReplayFor}
   */
  Replay replay(Selection selection, UUID id, Replays.@Nullable Target target);

  /**
   * Lists the pending and the delivered events that have one of these aggregate IDs. It omits
   * discarded events, and the copies that a replay has stored. It can scan the whole outbox.
   */
  Replays.Rows rowsOf(Set<String> aggregateIds);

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

    /** The events that the replay has yet to send. */
    Replays.Rows rows();

    /**
     * The number of matching events that the replay omits because they were discarded. A discarded
     * event is replayed only if it is selected by its ID, and never for one consumer, because the
     * others would skip its first delivery.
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
