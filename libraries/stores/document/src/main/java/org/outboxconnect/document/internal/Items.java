package org.outboxconnect.document.internal;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Helpers for splitting lists, and for fetching stored events ({@link Item}) by their keys. */
public final class Items {

  private Items() {}

  /** Splits a list into consecutive parts of at most this size. */
  public static <T> List<List<T>> chunks(List<T> all, int size) {
    return IntStream.iterate(0, from -> from < all.size(), from -> from + size)
        .mapToObj(from -> all.subList(from, Math.min(all.size(), from + size)))
        .toList();
  }

  static Map<String, Item> pendingByKey(
      EventCollection outbox, List<String> keys, boolean withContent) {
    Map<String, Item> found = new HashMap<>();
    for (List<String> chunk : chunks(keys, 10_000)) {
      outbox.fetch(chunk, withContent).stream()
          .filter(Item::isUnpublished)
          .forEach(item -> found.put(item.key(), item));
    }
    return found;
  }
}
