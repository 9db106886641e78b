package org.outboxconnect.spring.consuming;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Makes the effect of chosen orders fail, and counts the failures. */
final class Faults {

  private final Map<String, Integer> planned = new ConcurrentHashMap<>();
  private final Map<String, Integer> thrown = new ConcurrentHashMap<>();

  void fail(String orderId, int times) {
    planned.put(orderId, times);
  }

  int failures(String orderId) {
    return thrown.getOrDefault(orderId, 0);
  }

  /** Throws a checked exception, which would not roll back a plain {@code @Transactional}. */
  void check(String orderId) throws IOException {
    if (failures(orderId) < planned.getOrDefault(orderId, 0)) {
      thrown.merge(orderId, 1, Integer::sum);
      throw new IOException("planned failure");
    }
  }
}
