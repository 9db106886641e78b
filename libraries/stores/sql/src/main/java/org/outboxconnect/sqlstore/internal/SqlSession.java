package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.relay.internal.store.Renewal;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.sql.internal.Lanes;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A polling relay's access to an SQL outbox. The aggregates are divided into <i>buckets</i>, and a
 * relay publishes only the events of the buckets that it owns. The relay owns its buckets through a
 * {@link Lease}, which expires unless it is renewed. A session has one lease, and runs the relay's
 * statements while that lease lasts. It is not a database session, and keeps no connection of its
 * own.
 */
final class SqlSession implements StoreSession {

  private static final Logger LOG = LoggerFactory.getLogger(SqlSession.class);

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final SqlStore store;
  private final Lease lease;
  private final EventReader reader;
  private final ParkedRows parked;
  private final Set<Integer> owned = new HashSet<>();
  private final Renewal renewal;
  private volatile boolean hasExpired;
  private boolean hasFailed;
  private long nextCheckNanos = System.nanoTime() + CHECK_NANOS;

  SqlSession(SqlStore store, boolean hasLanes) throws StoreException {
    this.store = store;
    this.lease = new Lease(store.table, store.settings.sessionTimeout());
    EventColumns columns = new EventColumns(store.table, store.settings.maxEventBytes());
    this.reader = new EventReader(columns, store.settings);
    this.parked = new ParkedRows(store.table, columns, lease);
    reader.useLanes(hasLanes);
    endAbandoned();
    // If begin() fails because the database's reply is lost, its insert may still have created the
    // lease. That lease must be ended. Each new session ends the leases in store.abandoned, so keep
    // this lease in that set until begin() has succeeded.
    store.abandoned.add(lease.id);
    store.call(sql -> lease.begin(sql, store.instance));
    store.abandoned.remove(lease.id);
    renewal =
        new Renewal(store.settings.sessionTimeout(), () -> hasExpired = !store.call(lease::renew));
  }

  private void endAbandoned() throws StoreException {
    for (String session : List.copyOf(store.abandoned)) {
      store.call(sql -> lease.end(sql, session));
      store.abandoned.remove(session);
    }
  }

  private <T> T call(SqlDatabase.Work<T> work) throws StoreException {
    if (hasExpired) {
      throw expired();
    }
    hasFailed = true;
    T result = store.call(work);
    hasFailed = false;
    return result;
  }

  private static StoreException expired() {
    return new StoreException(StoreException.Kind.TRANSIENT, Renewal.EXPIRED.message(), null);
  }

  @Override
  public Share share() throws StoreException {
    return call(lease::share).orElseThrow(SqlSession::expired);
  }

  @Override
  public void declare(int destination) throws StoreException {
    call(sql -> lease.declare(sql, store.instance, destination));
  }

  @Override
  public Map<Integer, String> destinations() throws StoreException {
    return call(lease::destinations);
  }

  @Override
  public Set<Integer> acquire(Set<Integer> buckets) throws StoreException {
    Set<Integer> acquired = new HashSet<>(call(sql -> lease.acquire(sql, buckets)));
    acquired.retainAll(buckets);
    owned.addAll(acquired);
    return acquired;
  }

  @Override
  public void release(Set<Integer> buckets) throws StoreException {
    call(sql -> lease.release(sql, buckets));
    owned.removeAll(buckets);
  }

  @Override
  public Optional<Batch> read(Query query) throws StoreException {
    if (System.nanoTime() - nextCheckNanos >= 0) {
      reader.useLanes(store.check());
      nextCheckNanos = System.nanoTime() + CHECK_NANOS;
    }
    if (reader.beginsScan() && query.limit() > 0) {
      call(new Lanes(store.table)::clearStaleFlags);
    }
    return Optional.of(call(sql -> sql.read(primary -> reader.read(primary, query))));
  }

  @Override
  public void hold(List<Event> events) throws StoreException {
    if (reader.hasLanes()) {
      call(sql -> update(sql, events, "held = 1", "published_at + 0 IS NULL AND "));
    }
  }

  @Override
  public boolean ordersAcrossAggregates() {
    return true;
  }

  @Override
  public void rescan() {
    reader.rescan();
  }

  @Override
  public boolean hasReached(Event event) {
    return reader.hasReached(event);
  }

  /**
   * Marks events as published. With {@code confirm}, the session must also prove that it still owns
   * its buckets, and that everything it has read is durable. A check of the lease proves the
   * ownership. Durability needs no check, because the databases of this store make a commit visible
   * only once it is as durable as their settings require.
   */
  @Override
  public void mark(List<Event> events, boolean confirm) throws StoreException {
    if ((confirm || !events.isEmpty())
        && !call(sql -> {
          markPublished(sql, events);
          return !confirm || lease.owns(sql, owned.size());
        })) {
      throw expired();
    }
  }

  private int markPublished(Sql sql, List<Event> events) throws SQLException {
    return update(
        sql,
        events,
        "published_at = " + sql.dialect().nowMicros() + (reader.hasLanes() ? ", held = NULL" : ""),
        "");
  }

  /**
   * Updates the rows of these events. The statement matches the column {@code id} as well as the
   * column {@code position}, because a different event can have the same position after a TRUNCATE.
   */
  private int update(Sql sql, List<Event> events, String change, String condition)
      throws SQLException {
    int changed = 0;
    for (List<Event> chunk : Sql.chunks(events, Sql.MAX_LIST)) {
      List<String> ids = chunk.stream().map(Event::id).toList();
      changed +=
          sql.update(
              "UPDATE %s SET %s WHERE %s%s AND id IN (%s)"
                  .formatted(
                      sql.dialect().usingIndex(store.table.toString(), null),
                      change,
                      condition,
                      EventColumns.positionsOf(chunk),
                      Sql.marks(ids)),
              ids);
    }
    return changed;
  }

  /**
   * Returns an object that marks events as published. The database needs more time for marking than
   * for all the relay's other work, so the object updates the two halves of a batch in parallel.
   */
  @Override
  public Optional<Marks> openMarks() {
    ExecutorService helper =
        Executors.newSingleThreadExecutor(Daemons.named("outbox-polling-marker-2"));
    return Optional.of(
        new Marks() {
          @Override
          public int mark(List<Event> events) throws StoreException {
            List<Event> sorted = events.stream().sorted(Event.ORDER).toList();
            int half = sorted.size() / 2;
            Future<Integer> first =
                helper.submit(() -> store.call(sql -> markPublished(sql, sorted.subList(0, half))));
            int second = store.call(sql -> markPublished(sql, sorted.subList(half, sorted.size())));
            try {
              return first.get() + second;
            } catch (ExecutionException e) {
              // Marking the first half has failed, so return only the count of the second half. The
              // relay sees that the count is too low, and marks the events again with
              // SqlSession.mark, which reports the failure if it persists.
              return second;
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              return second;
            }
          }

          @Override
          public boolean isParallel() {
            return true;
          }

          @Override
          public void close() {
            helper.shutdown();
          }
        });
  }

  @Override
  public List<Parked> parked(Set<Integer> buckets) throws StoreException {
    return buckets.isEmpty() ? List.of() : call(sql -> parked.load(sql, buckets));
  }

  @Override
  public void park(Parked event, String reason) throws StoreException {
    if (!call(sql -> parked.save(sql, event, reason))) {
      throw expired();
    }
  }

  @Override
  public void unpark(List<Event> events) throws StoreException {
    call(sql -> parked.delete(sql, events));
  }

  @Override
  public boolean awaitCommit(long maxMillis) {
    throw new IllegalStateException("The store refuses settings that listen");
  }

  /**
   * Ends the lease. If the last database call failed, the next session ends the lease instead, so
   * that closing does not wait for the database again.
   */
  @Override
  public void close() {
    renewal.close();
    store.abandoned.add(lease.id);
    try {
      if (!hasFailed) {
        endAbandoned();
      }
    } catch (StoreException e) {
      LOG.debug("Cannot end the lease, which will expire: {}", e.getMessage());
    }
  }
}
