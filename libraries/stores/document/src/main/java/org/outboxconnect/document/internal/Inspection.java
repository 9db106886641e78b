package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.store.Parked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Regularly checks for what would leave a relay idle while events wait. For one thread. */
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
   * Parks the events that no poll can find, which alerts an operator and holds back later ones.
   * Returns whether there were any.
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
            .filter(
                item ->
                    item.missingField() != null
                        && buckets.contains(item.homeBucket())
                        && seen.add(item.key()))
            .toList();
    for (List<Item> chunk : Items.chunks(unindexed, SharedState.MAX_ENTRY_CHANGES)) {
      lease.update((state, own) -> chunk.forEach(item -> state.put(entryOf(item))));
      chunk.forEach(
          item ->
              LOG.error(
                  "Event {} has no valid {}, and is parked. [Hint: correct it and its writer, then run outboxctl parked retry]",
                  item.event().id(),
                  item.missingField()));
    }
    return !unindexed.isEmpty();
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
