package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.store.Renewal;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A relay's session with a document store. A session is one period in which the relay is connected
 * and can own buckets. It holds a {@link Lease}, which is its claim to those buckets. It also has
 * its own database client, and its own {@link Feed}, which wakes the relay when events are written.
 */
final class DocumentSession implements StoreSession {

  private static final Logger LOG = LoggerFactory.getLogger(DocumentSession.class);

  private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record ParkedView(long version, Set<Integer> buckets, List<Parked> events) {}

  private final DocumentStore store;
  private final DocumentDatabase database;
  private final EventCollection outbox;
  private final Lease lease;
  private final Feed feed;
  private final EventReader reader;
  private final Map<String, Instant> firstParked = new HashMap<>();
  private final Renewal renewal;
  private final Retention retention;
  private final Inspection inspection;
  private @Nullable ParkedView parked;
  private List<Item> parkedItems = List.of();
  private boolean hasFailed;
  private long nextRecheckNanos = System.nanoTime() + RECHECK_NANOS;
  private int rechecks;

  /** Opens a session. The session owns the client {@code database}, and closes it at the end. */
  DocumentSession(DocumentStore store, DocumentDatabase database) {
    this.store = store;
    this.database = database;
    this.outbox = database.outbox(store.name);
    this.lease =
        new Lease(
            UUID.randomUUID().toString(),
            outbox,
            store.settings.sessionTimeout(),
            System::nanoTime);
    this.feed = new Feed(outbox);
    this.inspection = new Inspection(outbox, lease);
    this.retention = new Retention(outbox, store.address);
    this.reader = new EventReader(outbox, store.settings, feed, database.isMetered());
    // Check that the outbox is installed, by reading the state that its relays share. This check
    // comes first because it gives the clearest error message if the outbox is missing.
    SharedState.read(outbox);
    outbox.requireDurable();
    outbox.rehearse();
    Set<String> abandoned = Set.copyOf(store.abandoned);
    // store.abandoned lists the leases that earlier sessions of this relay could not end. begin()
    // removes those leases from the database, and stores the new lease. If the database's reply is
    // lost, begin() throws although it has stored the new lease. So keep the new lease on the list
    // until begin() has returned. After such a failure, the next session then removes that lease
    // too.
    store.abandoned.add(lease.id);
    lease.begin(store.instance, abandoned);
    store.abandoned.removeAll(abandoned);
    store.abandoned.remove(lease.id);
    renewal = new Renewal(store.settings.sessionTimeout(), () -> lease.renew(feed.problem()));
  }

  private <T> T call(Supplier<T> work) throws StoreException {
    if (lease.hasExpired()) {
      throw Failure.OTHER.forRelay(Renewal.EXPIRED);
    }
    hasFailed = true;
    T result = store.translated(work);
    hasFailed = false;
    return result;
  }

  @Override
  public void onChange(Runnable wakeUp) {
    feed.start(wakeUp);
  }

  @Override
  public Share share() throws StoreException {
    return call(lease::share);
  }

  @Override
  public void declare(int destination) throws StoreException {
    call(() -> lease.update((state, own) -> own.destination = destination));
  }

  @Override
  public Map<Integer, String> destinations() throws StoreException {
    return call(lease::destinations);
  }

  @Override
  public Set<Integer> acquire(Set<Integer> buckets) throws StoreException {
    return call(() -> lease.acquire(buckets));
  }

  @Override
  public void release(Set<Integer> buckets) throws StoreException {
    call(() -> lease.release(buckets));
  }

  @Override
  public Optional<Batch> read(Query query) throws StoreException {
    return call(() -> {
      if (inspection.runIfDue(query.buckets(), firstParked.keySet())) {
        // The periodic check for invalid events has just run, and may have parked some. Return
        // an empty result, which makes the relay reload the parked events, including those that
        // other relays have parked.
        return Optional.empty();
      }
      return Optional.of(reader.read(query));
    });
  }

  @Override
  public void hold(List<Event> events) throws StoreException {
    List<Item> items =
        reader.itemsOf(events).stream().filter(item -> !item.isHeld()).distinct().toList();
    if (!items.isEmpty()) {
      call(() -> {
        outbox.hold(items);
        return items;
      });
    }
  }

  @Override
  public void rescan() {
    reader.rescan();
  }

  @Override
  public void expectEvents() {
    reader.expectEvents();
  }

  @Override
  public boolean hasReached(Event event) {
    return reader.hasReached(event);
  }

  @Override
  public void mark(List<Event> events, boolean confirm) throws StoreException {
    call(() -> {
      int marked = mark(events);
      if (confirm) {
        lease.confirm(feed.problem());
      }
      return marked;
    });
  }

  private int mark(List<Event> events) {
    if (!events.isEmpty()) {
      Instant now = Instant.now();
      outbox.mark(reader.itemsOf(events), now, now.plus(retention.current()), false);
    }
    return events.size();
  }

  @Override
  public Optional<Marks> openMarks() {
    return Optional.of(
        new Marks() {
          @Override
          public int mark(List<Event> events) throws StoreException {
            return store.translated(() -> DocumentSession.this.mark(events));
          }

          @Override
          public boolean isParallel() {
            return true;
          }

          @Override
          public void close() {}
        });
  }

  @Override
  public List<Parked> parked(Set<Integer> buckets) throws StoreException {
    return buckets.isEmpty() ? List.of() : call(() -> loadParked(buckets));
  }

  private List<Parked> loadParked(Set<Integer> buckets) {
    long version = SharedState.read(outbox).entriesVersion;
    ParkedView view = parked;
    if (view == null || view.version != version || !view.buckets.equals(buckets) || isOneGone()) {
      Map<ParkedEntry, Item> loaded =
          ParkedEntry.load(
              outbox, entry -> buckets.contains(entry.bucket()) || entry.hasWrongBucket());
      // Some events are parked because their writer has stored them in the wrong bucket. Such an
      // event concerns two buckets: the bucket in which it is stored, and the correct bucket of its
      // aggregate (homeBucket). The owners of both buckets need to know about the event. In
      // particular, the owner of the correct bucket has to hold back the aggregate's later events.
      // Remove the event from the result if this relay owns neither bucket.
      loaded
          .entrySet()
          .removeIf(each ->
              each.getKey().hasWrongBucket()
                  && !buckets.contains(each.getValue().homeBucket())
                  && !buckets.contains(each.getValue().bucket()));
      List<Parked> events = new ArrayList<>();
      firstParked.clear();
      loaded.forEach((entry, item) -> {
        firstParked.put(entry.key(), entry.firstAt());
        events.add(new Parked(item.event(), entry.attempts(), entry.state(), entry.reason()));
      });
      parkedItems = List.copyOf(loaded.values());
      view = new ParkedView(version, Set.copyOf(buckets), events);
      parked = view;
    }
    parkedItems.forEach(reader::remember);
    return view.events;
  }

  /**
   * Checks periodically whether a parked event has been published or deleted. A relay that formerly
   * owned the event's bucket can publish the event, and an operator can delete it. Neither action
   * changes the event's {@link ParkedEntry}, so the check has to read the event itself.
   *
   * <p>The checks go through the parked events in turn, and each check reads only one of them. The
   * cost of a check therefore does not depend on the number of parked events.
   */
  private boolean isOneGone() {
    if (parkedItems.isEmpty() || System.nanoTime() - nextRecheckNanos < 0) {
      return false;
    }
    nextRecheckNanos = System.nanoTime() + RECHECK_NANOS;
    Item item = parkedItems.get(Math.floorMod(rechecks++, parkedItems.size()));
    return Items.pendingByKey(outbox, List.of(item.key()), false).isEmpty();
  }

  @Override
  public void park(Parked event, String reason) throws StoreException {
    Item item = reader.itemsOf(List.of(event.event())).get(0);
    Instant now = Instant.now();
    ParkedEntry entry =
        new ParkedEntry(
            item.key(),
            item.isPending() ? item.bucket() : item.homeBucket(),
            event.state(),
            event.attempts(),
            reason,
            firstParked.computeIfAbsent(item.key(), key -> now),
            now);
    call(() -> lease.update((state, own) -> state.put(entry)));
  }

  @Override
  public void unpark(List<Event> events) throws StoreException {
    for (List<Item> chunk : Items.chunks(reader.itemsOf(events), SharedState.MAX_ENTRY_CHANGES)) {
      call(
          () -> lease.update((state, own) -> chunk.forEach(item -> state.removeEntry(item.key()))));
    }
  }

  @Override
  public boolean awaitCommit(long maxMillis) {
    throw new IllegalStateException("The store refuses settings that listen");
  }

  /**
   * Ends the lease and closes the client. If the last operation has failed, this method leaves the
   * lease for the relay's next session to end, so that closing does not wait for the failing
   * database again.
   */
  @Override
  public void close() {
    renewal.close();
    feed.close();
    store.abandoned.add(lease.id);
    try (database) {
      if (!hasFailed) {
        reader.close();
        lease.end();
        store.abandoned.remove(lease.id);
      }
    } catch (RuntimeException e) {
      LOG.debug("Cannot end the lease, which will expire: {}", e.getMessage());
    }
  }
}
