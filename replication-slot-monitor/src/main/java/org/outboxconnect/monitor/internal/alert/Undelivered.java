package org.outboxconnect.monitor.internal.alert;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The queue of a webhook's undelivered messages. It keeps only the newest message of each alert,
 * and stays bounded however long the webhook is down. Thread-safe.
 */
final class Undelivered {

  private final int capacity;
  private final Map<AlertKey, AlertMessage> waiting = new LinkedHashMap<>();

  Undelivered(int capacity) {
    this.capacity = capacity;
  }

  /**
   * Adds a message to the queue, where it replaces any older message of the same alert. This method
   * does not block if the queue is full.
   *
   * @return false if the oldest message was dropped to make space
   */
  synchronized boolean add(AlertMessage message) {
    boolean full = !waiting.containsKey(message.key()) && waiting.size() >= capacity;
    if (full) {
      waiting.remove(waiting.keySet().iterator().next());
    }
    waiting.put(message.key(), message);
    notifyAll();
    return !full;
  }

  /** Returns the oldest message without removing it; blocks until there is one. */
  synchronized AlertMessage awaitFirst() throws InterruptedException {
    while (waiting.isEmpty()) {
      wait();
    }
    return waiting.values().iterator().next();
  }

  /** Removes a message, unless a newer one has replaced it. */
  synchronized void remove(AlertMessage message) {
    waiting.remove(message.key(), message);
  }
}
