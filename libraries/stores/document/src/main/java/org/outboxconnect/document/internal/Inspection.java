package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.outboxconnect.relay.store.Parked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Regularly checks for two problems that would leave a relay idle while events wait. Not
 * thread-safe.
 *
 * <ul>
 *   <li>New events cannot become durable, for example because writes do not reach a majority of a
 *       MongoDB replica set. The relay reads only durable events, so the outbox looks empty. The
 *       inspection throws if it finds this problem.
 *   <li>An event lacks a field of the index that polls use, so no poll finds the event. The
 *       inspection <i>parks</i> such an event, which means that it records the event as
 *       undeliverable.
 * </ul>
 */
final class Inspection {
  private static final Logger LOG = LoggerFactory.getLogger(Inspection.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final EventCollection outbox;
  private final Lease lease;
  private long nextNanos = System.nanoTime() + INTERVAL_NANOS;

  Inspection(EventCollection outbox, Lease lease) {
    this.outbox = outbox;
    this.lease = lease;
  }

  /**
   * If an inspection is due, parks the events that no poll can find. Parking alerts an operator,
   * and holds back the later events of the same aggregates. Returns whether an inspection was due.
   */
  boolean runIfDue(Set<Integer> buckets, Set<String> parkedKeys) {
    if (System.nanoTime() - nextNanos < 0) {
      return false;
    }
    nextNanos = System.nanoTime() + INTERVAL_NANOS;
    outbox.requireDurable();
    Set<String> seen = new HashSet<>(parkedKeys);
    List<Item> unindexed =
        outbox.suspects(buckets).stream()
            .filter(item ->
                item.missingField() != null
                    && buckets.contains(item.homeBucket())
                    && seen.add(item.key()))
            .toList();
    for (List<Item> chunk : Items.chunks(unindexed, SharedState.MAX_ENTRY_CHANGES)) {
      lease.update((state, own) -> chunk.forEach(item -> state.put(entryOf(item))));
      chunk.forEach(item ->
          LOG.error(
              "Event {} has no valid {}, and is parked. [Hint: correct it and its writer, then run outboxctl parked retry]",
              item.event().id(),
              item.missingField()));
    }
    return true;
  }

  /**
   * Scans the events that were written before the outbox was installed, and parks those that no
   * poll can find. This scan is needed because no check was in place when those events were
   * written.
   */
  static void parkEarlierEvents(EventCollection outbox) {
    try (Stream<Item> all = outbox.scan(DocumentOutboxAdmin.EVERYTHING).stream()) {
      for (List<Item> chunk :
          Items.chunks(
              all.filter(item -> item.missingField() != null).toList(),
              SharedState.MAX_ENTRY_CHANGES)) {
        SharedState.update(outbox, state -> chunk.forEach(item -> state.put(entryOf(item))));
      }
    }
  }

  private static ParkedEntry entryOf(Item item) {
    Instant now = Instant.now();
    return new ParkedEntry(
        item.key(),
        item.homeBucket(),
        Parked.State.PARKED,
        1,
        "invalid-" + item.missingField(),
        now,
        now);
  }
}
