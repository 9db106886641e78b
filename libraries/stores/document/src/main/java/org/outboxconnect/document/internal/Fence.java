package org.outboxconnect.document.internal;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps relays of earlier releases away from buckets that have held events. A <i>held</i> event is
 * a waiting event that has been moved out of the range that normal polls read. Earlier releases
 * cannot see such an event, so they would send the later events of its aggregate first. The fence
 * is a pseudo-member in the {@link SharedState}, which lists the relays and their buckets. To an
 * earlier release, it looks like a relay that owns those buckets and never expires.
 */
final class Fence {

  /** The fence's session ID among the members. */
  static final String MEMBER = "held-events";

  /**
   * The fence's timeout of ten years. The time of its last renewal is the epoch, which is longer
   * ago than that, so the outbox's status does not list the fence as a running relay.
   */
  private static final long TIMEOUT_MILLIS = TimeUnit.DAYS.toMillis(3_650);

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final EventCollection outbox;
  private final Lease lease;
  private long nextCheckNanos = System.nanoTime();

  Fence(EventCollection outbox, Lease lease) {
    this.outbox = outbox;
    this.lease = lease;
  }

  /**
   * Marks the events as held. If the store hides held events from earlier releases, this method
   * first adds the events' buckets to the fence. The events are then marked only if the shared
   * state has not changed since, which proves that the fence still exists.
   */
  void hold(List<Item> items) {
    if (!outbox.hidesHeld()) {
      outbox.hold(items, 0);
      return;
    }
    Set<Integer> buckets = items.stream().map(Item::bucket).collect(Collectors.toSet());
    synchronized (
        lease) { // Block renewals of the lease, because a renewal changes the state's version, and
      // outbox.hold would then do nothing.
      SharedState stored =
          lease.update(
              (state, own) ->
                  state
                      .members
                      .computeIfAbsent(MEMBER, name -> new SharedState.Member(name, TIMEOUT_MILLIS))
                      .buckets
                      .addAll(buckets));
      outbox.hold(items, stored.version());
    }
  }

  /** Removes the fence from owned buckets once none of them has a held event. */
  void lower(Set<Integer> owned) {
    if (!outbox.hidesHeld() || System.nanoTime() - nextCheckNanos < 0) {
      return;
    }
    nextCheckNanos = System.nanoTime() + CHECK_NANOS;
    Set<Integer> fenced = new HashSet<>(lease.fenced());
    fenced.retainAll(owned);
    try (Stream<Item> held = outbox.held(fenced).stream()) {
      if (fenced.isEmpty() || held.findAny().isPresent()) {
        return;
      }
    }
    lease.update(
        (state, own) ->
            state.members.computeIfPresent(
                MEMBER,
                (name, fence) -> {
                  fence.buckets.removeAll(fenced);
                  return fence.buckets.isEmpty() ? null : fence;
                }));
  }
}
