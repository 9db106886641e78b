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
 * cannot see such an event, so they would send the later events of its aggregate first. The {@link
 * SharedState} lists the relays as its <i>members</i>, each with its buckets. The fence is an
 * additional member that stands for no real relay. To an earlier release, the fence looks like a
 * relay that never expires and that owns the buckets with held events.
 */
final class Fence {

  /** The key of the fence among the members. For a real relay, that key is its session's ID. */
  static final String MEMBER = "held-events";

  /**
   * The fence's timeout. A member is removed if it does not renew its {@link Lease} within its
   * timeout, and the fence never renews, so its timeout is ten years. The outbox's status still
   * does not list the fence as a running relay, because the fence's time of renewal is the epoch
   * (1970), which is more than ten years ago.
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
    // Block renewals of this relay's lease until the events are marked. A renewal changes the
    // shared state's version, and outbox.hold would then do nothing.
    synchronized (lease) {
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

  /**
   * Removes the buckets that this relay owns from the fence, once none of those buckets has a held
   * event.
   */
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
