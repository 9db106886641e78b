package org.outboxconnect.relay.internal.embedded;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Destination;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the <i>drain</i>, which is the phase in which a closing relay publishes the events that
 * were committed before the close. The relay stops reading as soon as one read reaches the end of
 * the outbox, so writers that keep adding events cannot prolong the drain. This class also reports
 * the events that the relay leaves unpublished.
 *
 * <p>A <i>session</i> is the relay's access to the outbox ({@link StoreSession}). A <i>peer</i> is
 * another live relay of the same outbox. If a peer can publish the remaining events, the closing
 * relay leaves those events to the peer. Relays share their work by dividing the aggregates into
 * groups, called <i>buckets</i>.
 */
final class Drain {

  private static final Logger LOG = LoggerFactory.getLogger(Drain.class);
  private static final long MIN_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int MAX_COUNTED = 1_000;

  private final long timeoutNanos;
  private volatile long beginNanos;
  private volatile long progressNanos;
  private volatile boolean hasBegun;
  private volatile boolean hasEnded;
  private volatile @Nullable String rest = "Events may still wait";
  private @Nullable StoreSession session;

  /** The buckets of the session's latest read; null before its first read. */
  private @Nullable Set<Integer> buckets;

  private boolean hasReadAll;
  private boolean needsConnectedPeer;

  Drain(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  /** Wraps a session in a proxy through which this drain observes its reads. */
  StoreSession watch(StoreSession opened) {
    session = opened;
    buckets = null;
    hasReadAll = false;
    return (StoreSession)
        Proxy.newProxyInstance(
            Drain.class.getClassLoader(),
            new Class<?>[] {StoreSession.class},
            (proxy, method, arguments) -> call(opened, method, arguments));
  }

  private @Nullable Object call(StoreSession target, Method method, Object @Nullable [] arguments)
      throws Throwable {
    // Note before the call whether the drain has begun. A read that started before the drain can
    // miss an event that was committed just before the close. Such a read therefore does not prove
    // that all events have been read.
    boolean isDraining = hasBegun;
    if (isDraining && method.getName().equals("awaitCommit")) {
      return true;
    } else if (method.getName().equals("rescan")) {
      // A rescan makes the next reads consider all unpublished events again, including those whose
      // sends were cancelled. So there may be more to read, even if a read has reached the end.
      hasReadAll = false;
    }
    try {
      Object result = method.invoke(target, arguments);
      if (arguments != null
          && arguments[0] instanceof Query query
          && result instanceof Optional<?> found
          && found.orElse(null) instanceof Batch batch) {
        buckets = query.buckets();
        hasReadAll |= isDraining && ownsAll() && batch.isLast();
        if (!batch.rows().isEmpty()) {
          progress();
        }
      }
      return result;
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  private boolean ownsAll() {
    return buckets != null && buckets.size() == StoreSession.BUCKETS;
  }

  /** Starts the drain, and returns whether this is the first call. Thread-safe. */
  synchronized boolean begin() {
    if (hasBegun) {
      return false;
    }
    beginNanos = System.nanoTime();
    progress();
    hasBegun = true;
    return true;
  }

  void progress() {
    progressNanos = System.nanoTime();
  }

  void end() {
    hasEnded = true;
  }

  /** Whether the drain has ended, timed out or stalled. Thread-safe. */
  boolean isOver() {
    return hasEnded || System.nanoTime() - beginNanos >= timeoutNanos || isStalled();
  }

  /** Whether the drain has made no progress for too long. Thread-safe. */
  boolean isStalled() {
    return System.nanoTime() - progressNanos >= Math.max(MIN_PATIENCE_NANOS, timeoutNanos / 2);
  }

  /**
   * Makes the next read query the database. Some session implementations skip their queries while
   * the outbox seems idle. Without this call, such a session might not see an event that was
   * committed just before the close, because the database's notification of that commit may not
   * have arrived yet.
   */
  void expectEvents() {
    hasReadAll = false;
    if (session != null) {
      session.expectEvents();
    }
  }

  boolean hasReadAll() {
    return hasReadAll;
  }

  /**
   * Whether a peer would publish the remaining events.
   *
   * <p>Once an embedded relay is connected to Kafka, it records its Kafka cluster in the database,
   * where its peers can see it (see {@link Destination}). A Kafka Connect task never records a
   * cluster. If any peer has recorded a cluster, that peer can publish, and the result is true.
   *
   * <p>If there are peers but none has recorded a cluster, each peer is either a Connect task or an
   * embedded relay that cannot reach Kafka. This method then judges by the buckets:
   *
   * <ul>
   *   <li>If this relay's latest read covered only some of the buckets, a Connect task is assumed
   *       to own the others. The result is true.
   *   <li>If that read covered all buckets, or if there has been no read yet, the peers are assumed
   *       to be unable to reach Kafka. The result is false.
   * </ul>
   */
  boolean hasPeer() throws StoreException {
    Map<Integer, String> peers = session == null ? Map.of() : session.destinations();
    needsConnectedPeer =
        buckets == null || ownsAll() || peers.keySet().stream().anyMatch(Destination::hasCluster);
    return successor(peers).isPresent();
  }

  private Optional<String> successor(Map<Integer, String> peers) {
    return peers.entrySet().stream()
        .filter(peer -> !needsConnectedPeer || Destination.hasCluster(peer.getKey()))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  /**
   * Whether there is still a peer to take over the remaining events, after {@link #hasPeer} has
   * found one. Call this method only after this relay has closed its session. If two relays that
   * stop at the same time both checked with their sessions still open, each would leave the events
   * to the other.
   */
  boolean handsOver(OutboxStore store) throws StoreException {
    session = null;
    try (StoreSession visitor = store.open()) {
      Optional<String> peer = successor(visitor.destinations());
      if (peer.isPresent()) {
        LOG.info("Leaving any waiting events of {} to relay [{}]", store, peer.get());
        rest = null;
      }
      return peer.isPresent();
    }
  }

  /**
   * Counts the events that remain unpublished. Call it after the relay has marked its last events
   * as published.
   */
  void countRest() throws StoreException {
    if (session == null || buckets == null || !ownsAll()) {
      return;
    }
    Query all =
        new Query(buckets, List.of(), MAX_COUNTED, List.of(), Map.of(), List.of(), event -> false);
    session.rescan();
    Batch batch = session.read(all).orElse(null);
    if (batch != null && batch.isLast()) {
      rest =
          batch.rows().isEmpty() ? null : "%d event(s) still wait".formatted(batch.rows().size());
    } else if (batch != null && !batch.rows().isEmpty()) {
      rest = "Events still wait";
    }
  }

  /** Logs a warning if events may remain unpublished. Thread-safe. */
  void warnAboutRest(OutboxStore store, @Nullable String problem) {
    String known = rest;
    if (known != null) {
      LOG.warn(
          "{} in {}, and reach Kafka only when a relay runs again. {}",
          known,
          store,
          problem == null
              ? "[Hint: outboxctl status shows them; unless they are parked, raise outbox.relay.drain-timeout, or the builder's drainTimeout]"
              : problem);
    }
  }
}
