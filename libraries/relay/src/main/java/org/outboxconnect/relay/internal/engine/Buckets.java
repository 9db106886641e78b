package org.outboxconnect.relay.internal.engine;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Share;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the buckets that a relay owns, and acquires or releases buckets until the relay has its
 * share. A <i>bucket</i> is one of the 64 groups into which aggregates are divided, and a relay
 * publishes only the events of its own buckets. The relay owns its buckets through its database
 * session, the {@link StoreSession}, and loses them when that session ends.
 */
public final class Buckets {

  private static final Logger LOG = LoggerFactory.getLogger(Buckets.class);
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The longest time for which a relay keeps a bucket that it is handing over to another relay.
   * During this time, the old owner waits for Kafka to acknowledge or refuse the events in flight.
   * If an event is still in flight afterwards, the new owner may send it a second time.
   */
  private static final long HANDOVER_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * How many attempts to acquire buckets must fail in a row before a warning is logged. Fewer
   * failures can be normal: if another relay's machine vanishes, that relay keeps its buckets until
   * the database ends its session. After this many attempts, the database has ended any such
   * session, so a live relay must be holding the buckets.
   */
  private static final int USUAL_ATTEMPTS = 30;

  private final @Nullable Share fixedShare;
  private final Logger log;
  private final Set<Integer> owned = new TreeSet<>();

  /**
   * The buckets that are being handed over. This relay has stopped reading them, but keeps owning
   * them until the events that were in flight have been marked as published or have failed.
   */
  private final Set<Integer> leaving = new TreeSet<>();

  private List<Event> unsettled = List.of();
  private long handoverEndNanos;
  private @Nullable Long nextRefreshNanos;
  private int failedAttempts;
  private boolean isWaiting;
  private boolean hasPeers;
  private boolean takesAllOrNone;

  Buckets(@Nullable Share fixedShare, Logger log) {
    this.log = log;
    this.fixedShare = fixedShare;
  }

  /**
   * Creates the tracker for a Connect task, whose share of the buckets is fixed. The task has the
   * number {@code index} among {@code count} tasks.
   */
  public static Buckets ofTask(int index, int count) {
    return new Buckets(new Share(index, count), LOG);
  }

  /**
   * Creates a tracker whose share of the buckets changes as relays start and stop, so that the
   * running relays divide the buckets equally. The settings can instead make one relay own all
   * buckets.
   */
  public static Buckets balanced() {
    return new Buckets(null, LOG);
  }

  /**
   * Decides from the settings whether one relay owns all buckets. Also logs a warning if the
   * records of explicit topics will keep their order only per key, and not across keys. An explicit
   * topic is a topic that the event itself names, as a record from a {@code KafkaTemplate} does.
   */
  void adapt(RelaySettings settings, boolean storeKeepsOrder) {
    takesAllOrNone = fixedShare == null && settings.wantsOneOwner(storeKeepsOrder);
    boolean isDivided = fixedShare == null ? !takesAllOrNone : fixedShare.count() > 1;
    if ((isDivided || !storeKeepsOrder)
        && !settings.explicitTopics().entries().isEmpty()
        && (fixedShare == null || fixedShare.index() == 0)) {
      log.warn(
          "Records for topics [{}] keep their order only per key, because {}. Those of different keys, or without a key, can overtake each other within a partition. [Hint: if consumers rely on that order, {}]",
          settings.explicitTopics(),
          storeKeepsOrder ? "relays divide the keys" : "this store has no order across keys",
          !storeKeepsOrder
              ? "give the records the same key"
              : fixedShare == null ? "remove buckets.shared" : "set tasks.max=1");
    }
  }

  /** The number of buckets that are being read. */
  public int count() {
    return owned.size();
  }

  /** Whether other relays would take over these buckets. */
  public boolean hasPeers() {
    return hasPeers;
  }

  Set<Integer> owned() {
    return owned;
  }

  /**
   * Takes and gives up buckets, at most once a second. Returns whether the set of buckets to read
   * has changed.
   */
  boolean refresh(StoreSession session, Destination destination, InFlight inFlight, long now)
      throws StoreException {
    releaseIfSettled(session, inFlight, now);
    if (nextRefreshNanos != null && now - nextRefreshNanos < 0) {
      return false;
    }
    nextRefreshNanos = now + REFRESH_NANOS;
    if (takesAllOrNone) {
      boolean hasTaken = owned.isEmpty() && acquireAll(session);
      hasPeers = destination.hasPeerWithCluster();
      logWait(StoreSession.BUCKETS - owned.size());
      return hasTaken;
    }
    Share share = fixedShare == null ? session.share() : fixedShare;
    hasPeers = share.count() > 1;
    Set<Integer> wanted = bucketsOf(share);
    boolean hasSurplus = !wanted.containsAll(owned);
    if (hasSurplus) {
      owned.stream().filter(bucket -> !wanted.contains(bucket)).forEach(leaving::add);
      owned.retainAll(wanted);
      unsettled = inFlight.toList();
      handoverEndNanos = now + HANDOVER_NANOS;
    }
    wanted.removeAll(owned);
    wanted.removeAll(leaving);
    boolean hasTaken = acquire(session, wanted);
    wanted.removeAll(owned);
    logWait(wanted.size());
    return hasTaken || hasSurplus;
  }

  private void logWait(int missing) {
    if (missing > 0 && !isWaiting) {
      log.info(
          "Waiting for {} of {} buckets until another relay releases them. If that relay was killed or is frozen, its lease expires after its session.timeout.ms. [Hint: outboxctl status names the relays]",
          missing,
          StoreSession.BUCKETS);
    } else if (missing == 0 && isWaiting) {
      log.info(
          "No longer waiting for another relay; reading {} of {} buckets",
          owned.size(),
          StoreSession.BUCKETS);
    }
    isWaiting = missing > 0;
  }

  /**
   * Acquires all buckets or none. This method is used if the settings make one relay own all
   * buckets, so that the events of different aggregates can stay in order. If the relay read only
   * some buckets, it would send their events ahead of older events in the other buckets.
   *
   * <p>Bucket 0 is acquired first. If two relays compete, only the relay that gets bucket 0 goes on
   * to acquire the rest.
   *
   * <p>This method deliberately does not call {@link StoreSession#share}. That call would add this
   * relay to the group of relays that divide the buckets among themselves. Suppose that such a
   * group is still running. Its relays would then leave a share of the buckets free for this relay.
   * But this relay takes all buckets or none, so no relay would read the free buckets.
   */
  private boolean acquireAll(StoreSession session) throws StoreException {
    if (!owned.addAll(session.acquire(Set.of(0)))) {
      return false;
    }
    Set<Integer> others = bucketsOf(new Share(0, 1));
    others.remove(0);
    acquire(session, others);
    if (owned.size() < StoreSession.BUCKETS) {
      session.release(Set.copyOf(owned));
      owned.clear();
    }
    return !owned.isEmpty();
  }

  private static Set<Integer> bucketsOf(Share share) {
    return IntStream.range(0, StoreSession.BUCKETS)
        .filter(bucket -> bucket % share.count() == share.index())
        .boxed()
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private void releaseIfSettled(StoreSession session, InFlight inFlight, long now)
      throws StoreException {
    if (!leaving.isEmpty()
        && (now - handoverEndNanos >= 0 || unsettled.stream().noneMatch(inFlight::contains))) {
      session.release(leaving);
      leaving.clear();
      unsettled = List.of();
    }
  }

  private boolean acquire(StoreSession session, Set<Integer> missing) throws StoreException {
    Set<Integer> acquired = missing.isEmpty() ? Set.of() : session.acquire(missing);
    int left = missing.size() - acquired.size();
    failedAttempts = left == 0 ? 0 : failedAttempts + 1;
    if (failedAttempts == USUAL_ATTEMPTS) {
      log.warn(
          "Another relay holds {} of this relay's buckets, so this one does not read their events. [Hint: unless you are moving between hosts, stop the other relays of this outbox, including paused connectors; outboxctl status names them]",
          left);
    }
    return owned.addAll(acquired);
  }
}
