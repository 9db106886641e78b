package org.outboxconnect.relay.internal.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;

/** An outbox that promises no more than {@link StoreSession} does. */
final class MemoryStore {
  final NavigableSet<Event> unpublished = new TreeSet<>(Event.ORDER);
  final Map<Event, Parked> parked = new TreeMap<>(Event.ORDER);
  final Set<Event> held = new HashSet<>();

  /** Holds that are in flight. They can take effect at any time, even after a crash. */
  final Deque<Event> pendingHolds = new ArrayDeque<>();

  int rescans;
  private final Map<Integer, Session> owners = new HashMap<>();
  private final List<Session> live = new ArrayList<>();

  private static int bucket(Event event) {
    return Math.floorMod(event.aggregate().hashCode(), StoreSession.BUCKETS);
  }

  private static EventRow row(Event event) {
    return new EventRow(event, "Changed", "{}", "{}", "2026-01-01T00:00:00Z");
  }

  /** After its lease is lost, only {@link #park} and a confirming {@link #mark} have to fail. */
  class Session implements StoreSession {
    private long cursor;
    private int destination;

    /** Only events up to here are found although they are held. */
    private long scanEnd = Long.MAX_VALUE;

    Session() {
      live.add(this);
    }

    private void requireLease() throws StoreException {
      if (!live.contains(this)) {
        throw new StoreException(StoreException.Kind.TRANSIENT, "The lease has expired", null);
      }
    }

    @Override
    public Share share() throws StoreException {
      requireLease();
      return new Share(live.indexOf(this), live.size());
    }

    @Override
    public void declare(int destination) {
      this.destination = destination;
    }

    @Override
    public Map<Integer, String> destinations() {
      Map<Integer, String> peers = new HashMap<>();
      live.stream()
          .filter(peer -> !peer.equals(this) && peer.destination != 0)
          .forEach(peer -> peers.put(peer.destination, "peer"));
      return peers;
    }

    @Override
    public boolean ordersAcrossAggregates() {
      return true;
    }

    @Override
    public Set<Integer> acquire(Set<Integer> buckets) throws StoreException {
      requireLease();
      Set<Integer> free = new TreeSet<>(buckets);
      free.removeIf(bucket -> owners.putIfAbsent(bucket, this) != null);
      return free;
    }

    @Override
    public void release(Set<Integer> buckets) {
      buckets.forEach(bucket -> owners.remove(bucket, this));
    }

    /** It skips all that earlier reads have returned or excluded. */
    @Override
    public Optional<Batch> read(Query query) {
      List<EventRow> rows = new ArrayList<>();
      List<Event> heldBack = new ArrayList<>();
      if (scanEnd == Long.MAX_VALUE) {
        scanEnd = unpublished.isEmpty() ? 0 : unpublished.last().position();
      }
      for (Event event : unpublished) {
        if (event.position() > cursor && rows.size() < query.limit()) {
          cursor = event.position();
          if (query.buckets().contains(bucket(event))
              && !query.known().contains(event)
              && (event.position() <= scanEnd || !held.contains(event))) {
            if (query.holdsBack(event)) {
              heldBack.add(event);
            } else {
              rows.add(row(event));
            }
          }
        }
      }
      List<EventRow> retries =
          query.retries().stream().filter(unpublished::contains).map(MemoryStore::row).toList();
      return Optional.of(
          new Batch(retries, rows, rows.size() < query.limit() || rows.isEmpty(), heldBack));
    }

    @Override
    public void hold(List<Event> events) {
      pendingHolds.addAll(events);
    }

    @Override
    public void rescan() {
      rescans++;
      cursor = 0;
      scanEnd = Long.MAX_VALUE;
    }

    @Override
    public boolean hasReached(Event event) {
      return cursor >= event.position();
    }

    @Override
    public void mark(List<Event> events, boolean confirm) throws StoreException {
      if (confirm) {
        requireLease();
      }
      events.forEach(unpublished::remove);
    }

    @Override
    public List<Parked> parked(Set<Integer> buckets) {
      return parked.values().stream()
          .filter(
              each -> unpublished.contains(each.event()) && buckets.contains(bucket(each.event())))
          .toList();
    }

    @Override
    public void park(Parked entry, String reason) throws StoreException {
      requireLease();
      parked.put(entry.event(), new Parked(entry.event(), entry.attempts(), entry.state(), reason));
    }

    @Override
    public void unpark(List<Event> events) {
      events.forEach(parked::remove);
    }

    @Override
    public boolean awaitCommit(long maxMillis) {
      throw new IllegalStateException("The store refuses settings that listen");
    }

    @Override
    public void close() {
      live.remove(this);
      owners.values().removeIf(this::equals);
    }
  }
}
