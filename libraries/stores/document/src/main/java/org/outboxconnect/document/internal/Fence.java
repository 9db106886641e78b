package org.outboxconnect.document.internal;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prevents relays of an earlier release of Outbox Connect from taking over a bucket that contains
 * held events. A <i>bucket</i> is one of the groups into which an outbox's aggregates are divided.
 *
 * <p>A <i>held</i> event has to wait, for example behind a parked event, and has therefore been
 * moved out of the range that normal polls read. In some stores, a relay of an earlier release
 * cannot see such an event, so it would send the later events of the same aggregate first.
 *
 * <p>The relays of an outbox divide the buckets through the {@link SharedState}. That state lists
 * the relays as its <i>members</i>, each with its buckets. The <i>fence</i> is an additional member
 * that stands for no real relay. To a relay of an earlier release, the fence looks like another
 * relay that never expires and that owns the buckets with held events.
 */
final class Fence {

  /** The key of the fence among the members. For a real relay, that key is its session's ID. */
  static final String MEMBER = "held-events";

  /**
   * The fence's timeout, which is ten years. The relays remove a member that does not renew its
   * {@link Lease} within its timeout. The fence never renews, so it needs a very long timeout.
   *
   * <p>Despite this timeout, the outbox's status does not list the fence as a running relay. The
   * status omits a member whose last renewal is clearly older than its timeout. For the fence, the
   * stored time of the last renewal is the epoch (1970), which is more than ten years ago.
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
   * first adds the events' buckets to the fence in the shared state. It then marks the events only
   * if that state has not changed again. This condition ensures that the buckets are still in the
   * fence when their events become hidden.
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
   * Removes this relay's buckets from the fence. It removes nothing while any of this relay's
   * buckets in the fence still has a held event.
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
