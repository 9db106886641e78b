package org.outboxconnect.dynamodb.internal;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.document.internal.Item;

/**
 * Tracks the new events that the table's DynamoDB stream has reported, and that this relay has not
 * marked as published. Thread-safe.
 *
 * <p>The purpose is to find invalid events. Each event is an item of the table, and the relay's
 * polls read only the {@link PendingIndex}. An item that lacks the attribute {@code pending} or
 * {@code created_at} is missing from that index, so no poll finds it. However, the stream reports
 * the item. If an event stays tracked for a long time, it may therefore be such an invalid item,
 * and the relay fetches it by its key.
 */
final class Insertions {
  private static final int MAX_KEYS = 10_000;
  private static final long INDEX_LAG_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Insertion(int bucket, long nanos) {}

  private final Map<String, Insertion> unseen = new ConcurrentHashMap<>();

  /**
   * Records an inserted event. The stream also reports counter items, which hold an aggregate's
   * highest sequence number. This method ignores them.
   */
  void add(Item key) {
    if (unseen.size() < MAX_KEYS && !key.key().startsWith(Attributes.COUNTER + " ")) {
      unseen.put(key.key(), new Insertion(key.homeBucket(), System.nanoTime()));
    }
  }

  void removeAll(List<Item> indexed) {
    indexed.forEach(item -> unseen.remove(item.key()));
  }

  /**
   * Stops tracking all overdue events, and returns the keys of the overdue events in the given
   * buckets. A new event appears in the {@link PendingIndex} only after a short lag. An event is
   * overdue if it has been tracked for longer than that lag normally lasts.
   */
  List<String> takeOverdue(Set<Integer> buckets) {
    long now = System.nanoTime();
    List<Map.Entry<String, Insertion>> overdue =
        unseen.entrySet().stream()
            .filter(each -> now - each.getValue().nanos > INDEX_LAG_NANOS)
            .toList();
    overdue.forEach(each -> unseen.remove(each.getKey()));
    return overdue.stream()
        .filter(each -> buckets.contains(each.getValue().bucket))
        .map(Map.Entry::getKey)
        .toList();
  }
}
