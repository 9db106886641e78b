package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.outboxconnect.relay.internal.store.Renewal;
import org.outboxconnect.relay.store.StoreSession;

/**
 * A relay's claim to its <i>buckets</i>, which are the groups of aggregates whose events it sends.
 * The claim expires unless the relay renews it. Each {@link DocumentSession} of a relay has one
 * lease. The {@link SharedState} lists the sessions of all relays, with the buckets that each
 * session owns. An entry in that list is called a <i>member</i>, and is the stored form of a lease.
 * Thread-safe.
 *
 * <p>Expiry does not compare the clocks of different machines. Instead, each member stores a count
 * of its renewals, and the other sessions watch that count. Suppose that session A stops renewing.
 * Session B notes, on its own monotonic timer, when it first saw A's current count. If the count is
 * still the same a whole timeout later, B removes A's member. B cannot have seen that count before
 * A began its last renewal. So A keeps its buckets for at least a timeout from the start of that
 * renewal.
 */
final class Lease {

  /**
   * A member that releases up to 0.8.0 have stored. It stands for no relay, and would own its
   * buckets for ten years.
   */
  private static final String STORED_FENCE = "held-events";

  private record Sighting(long renewals, long sinceNanos) {}

  final String id;
  private final EventCollection outbox;
  private final Duration timeout;
  private final LongSupplier nanoTime;
  private final Map<String, Sighting> others = new HashMap<>();
  private volatile long renewedNanos;
  private volatile StoreSession.Share share = new StoreSession.Share(0, 1);
  private volatile boolean hasExpired;
  private volatile boolean isBalanced;

  Lease(String id, EventCollection outbox, Duration timeout, LongSupplier nanoTime) {
    this.id = id;
    this.outbox = outbox;
    this.timeout = timeout;
    this.nanoTime = nanoTime;
  }

  /**
   * Adds this session to the members, without any bucket yet. It also removes the members in {@code
   * abandoned}, which are earlier sessions of the same relay.
   */
  void begin(String instance, Set<String> abandoned) {
    renewedNanos = nanoTime.getAsLong();
    SharedState.update(
        outbox,
        state -> {
          state.members.keySet().removeAll(abandoned);
          SharedState.Member member = new SharedState.Member(instance, timeout.toMillis());
          member.renewedAt = Instant.now();
          state.members.put(id, member);
        });
  }

  /** Applies a change to the shared state, provided that this session's lease has not expired. */
  synchronized SharedState update(BiConsumer<SharedState, SharedState.Member> change) {
    SharedState stored =
        SharedState.update(
            outbox,
            state -> {
              SharedState.Member own = state.members.get(id);
              if (own == null) {
                hasExpired = true;
                throw new Failure.Known(
                    Failure.OTHER, Renewal.EXPIRED.problem(), Renewal.EXPIRED.hint());
              }
              state
                  .members
                  .entrySet()
                  .removeIf(other ->
                      !other.getKey().equals(id) && isSilent(other.getKey(), other.getValue()));
              state.members.remove(STORED_FENCE);
              others.keySet().retainAll(state.members.keySet());
              change.accept(state, own);
            });
    List<String> balanced =
        stored.members.entrySet().stream()
            .filter(member -> member.getValue().isBalanced)
            .map(Map.Entry::getKey)
            .toList();
    if (balanced.contains(id)) {
      share = new StoreSession.Share(balanced.indexOf(id), balanced.size());
    }
    return stored;
  }

  /**
   * Whether a member has not renewed for a whole timeout. The caller can safely remove such a
   * member, even though the member may have renewed since the caller read the shared state. The
   * shared state is written with a compare-and-swap, so a renewal in between makes the removal
   * fail.
   */
  private boolean isSilent(String session, SharedState.Member member) {
    long now = nanoTime.getAsLong();
    Sighting first =
        others.merge(
            session,
            new Sighting(member.renewals, now),
            (old, latest) -> old.renewals == latest.renewals ? old : latest);
    return now - first.sinceNanos >= TimeUnit.MILLISECONDS.toNanos(member.timeoutMillis);
  }

  synchronized void renew(String feedProblem) {
    long start = nanoTime.getAsLong();
    update((state, own) -> {
      own.renewals++;
      own.renewedAt = Instant.now();
      own.feedProblem = feedProblem;
    });
    renewedNanos = start;
  }

  /**
   * Checks that the session still owns its buckets, and throws if it does not. A renewal that began
   * less than a timeout ago is proof enough. Without such a renewal, or if the lease is known to
   * have expired, this method contacts the store and tries to renew.
   */
  void confirm(String feedProblem) {
    if (hasExpired || nanoTime.getAsLong() - renewedNanos >= timeout.toNanos()) {
      renew(feedProblem);
    }
  }

  /**
   * Returns this session's share, which consists of the number of relays that divide the buckets
   * among themselves, and this relay's index among them. The first call makes this relay take part
   * in that division. The relay calls this method every second, so later calls save a read by
   * returning the share that the last {@link #update} has cached.
   */
  StoreSession.Share share() {
    if (!isBalanced) {
      update((state, own) -> own.isBalanced = true);
      isBalanced = true;
    }
    return share;
  }

  /**
   * Takes those of the wanted buckets that have no owner, and returns all wanted buckets that the
   * session owns.
   */
  Set<Integer> acquire(Set<Integer> wanted) {
    SharedState stored =
        update((state, own) -> {
          Set<Integer> free = new HashSet<>(wanted);
          state.members.values().forEach(member -> free.removeAll(member.buckets));
          own.buckets.addAll(free);
        });
    Set<Integer> owned = new HashSet<>(requireNonNull(stored.members.get(id)).buckets);
    owned.retainAll(wanted);
    return owned;
  }

  /**
   * Returns the destinations of the other live members, each with the name of its relay instance. A
   * destination is a digest of the topics and the Kafka cluster to which a relay sends events. Each
   * relay stores its destination in its member. A relay compares its own destination with the
   * result of this method, and fails if they conflict.
   *
   * <p>To decide whether a member is alive, this method uses the time of the member's last renewal,
   * which comes from another machine's clock. It cannot watch the count of renewals instead,
   * because a relay that finds a conflict fails before it could see that count change. No other
   * method of the lease relies on another machine's clock, and the ownership of buckets does not
   * depend on this method.
   */
  Map<Integer, String> destinations() {
    Map<Integer, String> peers = new HashMap<>();
    SharedState.read(outbox)
        .members
        .forEach((session, member) -> {
          if (!session.equals(id)
              && member.destination != 0
              && member.renewedAt.plusMillis(member.timeoutMillis).isAfter(Instant.now())) {
            peers.put(member.destination, member.instance);
          }
        });
    return peers;
  }

  SharedState release(Set<Integer> buckets) {
    return update((state, own) -> own.buckets.removeAll(buckets));
  }

  void end() {
    SharedState.update(outbox, state -> state.members.remove(id));
  }

  boolean hasExpired() {
    return hasExpired;
  }
}
