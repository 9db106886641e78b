package org.outboxconnect.relay.store;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One relay's access to an outbox, called a <i>session</i>. Only one thread at a time uses a
 * session, and the relay closes the session after any exception.
 *
 * <p>The store assigns each aggregate to one of {@link #BUCKETS} buckets, and each bucket to at
 * most one session. A session keeps its buckets while its process runs, even if the relay calls
 * none of its methods. If the process freezes, the session loses its buckets within {@link
 * StoreSettings#sessionTimeout}.
 *
 * <p>A relay that has lost a bucket may still send events of that bucket to Kafka, and nothing can
 * prevent that. Ownership alone therefore cannot keep the events in order. Instead, every owner of
 * a bucket starts at the oldest unpublished event of each aggregate. So neither the old nor the new
 * owner skips an unpublished event and sends a later event of the same aggregate.
 *
 * <p>A relay <i>confirms</i> its session before it sends the events that it has read. To confirm is
 * to verify that the session still owns its buckets, and that the events are durable. An event is
 * <i>durable</i> if a crash of the database cannot undo it.
 *
 * <p><b>Unstable:</b> this interface can change in any release.
 */
public interface StoreSession extends AutoCloseable {

  /** The number of buckets. */
  int BUCKETS = 64;

  /** Joins the relays that share the buckets, and returns this relay's current place among them. */
  Share share() throws StoreException;

  /**
   * Tells the other relays where this relay sends events, so that they can detect two services that
   * share an outbox by mistake. The argument is a digest of the topic pattern and the Kafka
   * cluster. The other relays see the digest until this session ends. If this method is called
   * again, they may see only the new digest, or both the old and the new digest. If a store ignores
   * this call, the relays cannot detect such a shared outbox.
   */
  default void declare(int destination) throws StoreException {}

  /**
   * Returns the digests that the other live sessions have passed to {@link #declare}. Each digest
   * is mapped to the name of one relay that has declared it.
   */
  default Map<Integer, String> destinations() throws StoreException {
    return Map.of();
  }

  /**
   * Takes ownership of each given bucket that has no owner, and returns the buckets that it has
   * taken.
   */
  Set<Integer> acquire(Set<Integer> buckets) throws StoreException;

  /** Gives up buckets. */
  void release(Set<Integer> buckets) throws StoreException;

  /**
   * Reads unpublished events. The events of one aggregate are returned in order. An event is never
   * returned before an earlier committed event of its aggregate, unless the query excludes that
   * earlier event. Until {@link #rescan} is called, a store may skip the events that earlier reads
   * have returned or excluded.
   *
   * <p>The relay builds the query from what it knows about the parked events and about the events'
   * positions. A position is a number that orders the events of an aggregate. The query is
   * <i>outdated</i> if that knowledge may be wrong. This is the case if the store has restarted the
   * numbering of positions, if the store may have parked events itself, or if an operator has
   * resolved some parked events.
   *
   * @return the events, or empty if the query is outdated. After an empty result, the relay reloads
   *     the parked events and builds a new query
   */
  Optional<Batch> read(Query query) throws StoreException;

  /**
   * Whether a session that reads all buckets also keeps the order between different aggregates.
   * This means that it returns event A before event B whenever A was committed before B was
   * written. If neither event was committed before the other was written, the two have no order.
   */
  default boolean ordersAcrossAggregates() {
    return false;
  }

  /**
   * Moves unpublished events that have to wait, for example behind a parked event, out of the range
   * of rows that reads examine. These events then do not slow down any read until the next {@link
   * #rescan}. The store may leave any of the events where they are, and never has to move an event
   * back. A store whose reads skip such events anyway need not implement this method.
   *
   * <p>Before it calls this method, the relay must read the events through this session, and must
   * then confirm that the session still owns its buckets (see {@link #mark}).
   *
   * <p>Suppose that this call is delayed, and that another session acquires the buckets in the
   * meantime. The confirmation proves that the events existed before the buckets changed their
   * owner. The new owner's first scan covers all unpublished events, whether they have been moved
   * or not. The delayed call therefore cannot hide an event from the new owner.
   */
  default void hold(List<Event> events) throws StoreException {}

  /**
   * Makes the next reads consider all unpublished events again, including those that were passed to
   * {@link #hold}.
   */
  void rescan();

  /**
   * Makes the next read query the database. This matters only for a store that skips its queries
   * while the outbox seems idle.
   */
  default void expectEvents() {}

  /**
   * Whether the reads since the last {@link #rescan} have covered the earlier events of this
   * event's aggregate. The relay checks this before it retries an event, so that the retry does not
   * arrive before an earlier event that has not been read yet.
   */
  boolean hasReached(Event event);

  /**
   * Marks events as published, by their IDs.
   *
   * @param confirm whether to also verify that the session still owns its buckets, and that
   *     everything it has read is durable. The verification runs even if {@code events} is empty
   */
  void mark(List<Event> events, boolean confirm) throws StoreException;

  /**
   * Whether the last read has already proved that the session still owns its buckets and that the
   * rows are durable. If so, the relay can send those rows without first calling {@link #mark} with
   * {@code confirm}.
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
   * Waits until the database reports that a writer has committed events, and returns whether that
   * happened within {@code maxMillis}. The relay calls this method only if {@link
   * StoreSettings#listens} is true.
   */
  boolean awaitCommit(long maxMillis) throws StoreException, InterruptedException;

  /**
   * Registers a callback that wakes the relay when events may have arrived. Only a store that
   * learns of new events from a change feed uses the callback, and may call it from any thread.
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
   * @param retries events to read again, even if the other parameters of this query exclude them
   * @param limit the maximum number of new events, which may be 0
   * @param known events to exclude, because they are in flight or parked
   * @param waiting the aggregates whose events wait behind an event that could not be published. It
   *     maps each {@link Event#aggregate} to the position from which to exclude that aggregate's
   *     events
   * @param suspendedTypes aggregate types to exclude, because their topics are unavailable
   * @param isSuspended tests whether an event's Kafka partition is unavailable; if it is, the event
   *     is excluded
   */
  record Query(
      Set<Integer> buckets,
      List<Event> retries,
      int limit,
      List<Event> known,
      Map<String, Long> waiting,
      List<String> suspendedTypes,
      Predicate<Event> isSuspended) {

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
   * @param retries the events from {@link Query#retries} that are still unpublished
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

  /**
   * A second connection that marks events as published. This connection does not own the events'
   * buckets, and does not need to, because it marks only events that Kafka has acknowledged.
   */
  interface Marks extends AutoCloseable {

    /** Marks events as published, and returns how many it has marked. */
    int mark(List<Event> events) throws StoreException;

    /**
     * Whether this object marks events on several connections at once. If it does not, the relay
     * divides the work, and marks some of the events with {@link StoreSession#mark}.
     */
    default boolean isParallel() {
      return false;
    }

    @Override
    void close();
  }
}
