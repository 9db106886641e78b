package org.outboxconnect.relay.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One relay's access to an outbox. One thread at a time uses it, and closes it after any exception.
 *
 * <p>The store assigns each aggregate to one of {@link #BUCKETS} buckets, and each bucket to at
 * most one session. A session keeps its buckets while its process runs, also without calls, and
 * loses them within {@link StoreSettings#sessionTimeout} if the process freezes. Nothing can stop a
 * former owner from still sending to Kafka, so the order of events does not rely on ownership:
 * every owner starts at the oldest unpublished event of an aggregate.
 */
public interface StoreSession extends AutoCloseable {

  /** The number of buckets. */
  int BUCKETS = 64;

  /** Joins the relays that share the buckets, and returns this relay's current place among them. */
  Share share() throws StoreException;

  /**
   * Publishes a digest of where this relay sends events, which the other relays see until the
   * session ends. After a later call, the other relays may see only the new digest, or both. A
   * store that ignores this call cannot detect two services that share an outbox by mistake.
   */
  default void declare(int destination) throws StoreException {}

  /**
   * Returns the digests that the other live sessions have passed to {@link #declare}. Each digest
   * is mapped to the name of one relay that has declared it.
   */
  default Map<Integer, String> destinations() throws StoreException {
    return Map.of();
  }

  /** Takes those of the buckets that have no owner, and returns them. */
  Set<Integer> acquire(Set<Integer> buckets) throws StoreException;

  /** Gives up buckets. */
  void release(Set<Integer> buckets) throws StoreException;

  /**
   * Reads unpublished events. The events of one aggregate are returned in order. An event is never
   * returned before an earlier committed event of its aggregate, unless the query excludes that
   * earlier event. A store may skip what earlier reads have returned or excluded, until {@link
   * #rescan}.
   *
   * @return empty if the query is outdated, in which case the relay reloads the parked events and
   *     builds a new query. That happens if the store has reset its positions, if the store may
   *     have parked events itself, or if an operator has resolved some parked events.
   */
  Optional<Batch> read(Query query) throws StoreException;

  /**
   * Whether reads of all buckets also return events of different aggregates in order, provided that
   * the first event was committed before the second was written.
   */
  default boolean ordersAcrossAggregates() {
    return false;
  }

  /**
   * Moves unpublished events out of the range that reads examine, so that they cost nothing until
   * the next {@link #rescan}. A store whose reads skip them anyway needs no implementation.
   *
   * <p>The caller guarantees that the session has read the events, and has since confirmed that it
   * still owns its buckets (see {@link #mark}). Every later owner of the buckets therefore finds
   * the events in its first scan, however late this call takes effect. The store may leave any of
   * them in place, and never has to move one back.
   */
  default void hold(List<Event> events) throws StoreException {}

  /**
   * Makes the next reads consider all unpublished events again, including those that were passed to
   * {@link #hold}.
   */
  void rescan();

  /** Makes the next read query the database, in a store that skips reads while it seems idle. */
  default void expectEvents() {}

  /**
   * Whether the reads since the last rescan have covered the earlier events of this event's
   * aggregate.
   */
  boolean hasReached(Event event);

  /**
   * Marks events as published, by their IDs.
   *
   * @param confirm whether to prove, even without events, that the session still owns its buckets
   *     and that everything it has read is durable
   */
  void mark(List<Event> events, boolean confirm) throws StoreException;

  /**
   * Whether the last read has already proved that the session still owns its buckets and that the
   * rows are durable. If so, the relay need not call {@link #mark} with {@code confirm} before it
   * sends them.
   */
  default boolean isConfirmed() {
    return false;
  }

  /**
   * Opens a second connection that marks events as published during a backlog. Returns empty if the
   * store offers no such connection. Thread-safe.
   */
  default Optional<Marks> openMarks() throws StoreException {
    return Optional.empty();
  }

  /** The parked events of these buckets that are still unpublished. */
  List<Parked> parked(Set<Integer> buckets) throws StoreException;

  /** Creates or updates the entry of a parked event. It fails if the session has expired. */
  void park(Parked parked, String reason) throws StoreException;

  /** Removes the entries of events that were parked. */
  void unpark(List<Event> events) throws StoreException;

  /**
   * Waits for a commit, and returns whether one came. Called only if {@link StoreSettings#listens}.
   */
  boolean awaitCommit(long maxMillis) throws StoreException, InterruptedException;

  /**
   * Registers a callback for a store that is notified of new events by a change feed. The store may
   * call it from any thread when events may have arrived.
   */
  default void onChange(Runnable wakeUp) {}

  /** Gives up all buckets. */
  @Override
  void close();

  /**
   * A relay's place among those that share the buckets. There are {@code count} relays, and {@code
   * index} is this relay's number, starting at 0.
   */
  record Share(int index, int count) {}

  /**
   * What the relay asks a store to read.
   *
   * @param retries events to read again, whatever the exclusions say
   * @param limit the maximum number of new events, which may be 0
   * @param known events to exclude, because they are in flight or parked
   * @param waiting for each {@link Event#aggregate}, the position from which to exclude its events
   * @param suspendedTypes aggregate types to exclude, because their topics are unavailable
   * @param isSuspended excludes further events, because their partitions are unavailable
   */
  record Query(
      Set<Integer> buckets,
      List<Event> retries,
      int limit,
      List<Event> known,
      Map<String, Long> waiting,
      List<String> suspendedTypes,
      Predicate<Event> isSuspended) {

    /** Creates a query that does not exclude any events because of an unavailable partition. */
    public Query(
        Set<Integer> buckets,
        List<Event> retries,
        int limit,
        List<Event> known,
        Map<String, Long> waiting,
        List<String> suspendedTypes) {
      this(buckets, retries, limit, known, waiting, suspendedTypes, event -> false);
    }

    /** Whether the event has to wait for an earlier event, a topic or a partition. */
    public boolean holdsBack(Event event) {
      return (event.aggregateType() != null && suspendedTypes.contains(event.aggregateType()))
          || isSuspended.test(event)
          || (!waiting.isEmpty()
              && event.position() >= waiting.getOrDefault(event.aggregate(), Long.MAX_VALUE));
    }
  }

  /**
   * The result of a read.
   *
   * @param retries the requested retries that are still unpublished
   * @param isLast whether there are no further new events
   * @param heldBack events that have to wait according to {@link Query#holdsBack}, and that the
   *     store wants the relay to pass to {@link #hold}
   */
  record Batch(List<EventRow> retries, List<EventRow> rows, boolean isLast, List<Event> heldBack) {

    /** Creates a batch without events to hold. */
    public Batch(List<EventRow> retries, List<EventRow> rows, boolean isLast) {
      this(retries, rows, isLast, List.of());
    }
  }

  /** Marks events without owning their buckets, which is safe once Kafka has acknowledged them. */
  interface Marks extends AutoCloseable {

    /** Marks events as published, and returns how many it has marked. */
    int mark(List<Event> events) throws StoreException;

    /**
     * Whether it marks on several connections at once. If it does not, the session shares the work
     * by marking some of the events itself.
     */
    default boolean isParallel() {
      return false;
    }

    @Override
    void close();
  }
}
