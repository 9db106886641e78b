package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.outboxconnect.contract.internal.Line;
import org.outboxconnect.relay.store.Parked;

/**
 * The stored record of a parked event.
 *
 * @param key the key of its {@link Item}
 */
record ParkedEntry(
    String key,
    int bucket,
    Parked.State state,
    int attempts,
    String reason,
    Instant firstAt,
    Instant lastAt) {

  /**
   * Loads the entries that {@code wanted} accepts and whose events are still unpublished, oldest
   * entry first. Each entry is mapped to its event.
   */
  static Map<ParkedEntry, Item> load(EventCollection outbox, Predicate<ParkedEntry> wanted) {
    List<ParkedEntry> entries =
        outbox.entries().stream()
            .map(ParkedEntry::decode)
            .filter(wanted)
            .sorted(Comparator.comparing(ParkedEntry::firstAt).thenComparing(ParkedEntry::key))
            .toList();
    Map<String, Item> items =
        Items.pendingByKey(outbox, entries.stream().map(ParkedEntry::key).toList(), false);
    Map<ParkedEntry, Item> pending = new LinkedHashMap<>();
    entries.forEach(entry -> pending.compute(entry, (same, none) -> items.get(entry.key)));
    return pending;
  }

  static ParkedEntry decode(String text) {
    Line line = new Line(text);
    return new ParkedEntry(
        line.text(),
        (int) line.number(),
        Parked.State.valueOf(line.text()),
        (int) line.number(),
        line.text(),
        line.time(),
        line.time());
  }

  String encode() {
    return Line.of(key, bucket, state, attempts, reason, firstAt, lastAt);
  }

  boolean hasWrongBucket() {
    return reason.equals("invalid-" + StoredForm.PENDING);
  }

  boolean needsOperator() {
    return state == Parked.State.PARKED;
  }

  ParkedEntry released() {
    return new ParkedEntry(key, bucket, Parked.State.RELEASED, attempts, reason, firstAt, lastAt);
  }
}
