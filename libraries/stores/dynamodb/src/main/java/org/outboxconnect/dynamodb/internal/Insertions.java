package org.outboxconnect.dynamodb.internal;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.document.internal.Item;

/**
 * Tracks the new events that the table's DynamoDB stream has reported, and that this relay has not
 * marked as published. An event that stays here for long may be missing from the {@link
 * PendingIndex}, which polls read. Thread-safe.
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
   * Removes the keys of the events that have waited longer than the {@link PendingIndex} may lag
   * behind the table. Returns the removed keys that belong to the given buckets.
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
