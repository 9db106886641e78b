package org.outboxconnect.connect.internal.delivery;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.History;

/**
 * The undelivered events that a probe or a diagnosis has passed through the SMTs. An SMT that drops
 * duplicates can have recorded such an event as seen, so its drop proves nothing. Thread-safe.
 */
final class ProbedEvents {

  private final EventInspector inspector;

  /** The hashes of their IDs. There is at most one for each event that was parked. */
  private final Set<String> idHashes = ConcurrentHashMap.newKeySet();

  /** Begins with the events that earlier tasks have diagnosed. */
  ProbedEvents(History history, EventInspector inspector) {
    this.inspector = inspector;
    idHashes.addAll(history.diagnosed());
  }

  void add(SourceRecord record) {
    idHashes.add(hashOf(record));
  }

  boolean contains(SourceRecord record) {
    return !idHashes.isEmpty() && idHashes.contains(hashOf(record));
  }

  /** Forgets an event that Kafka has acknowledged. */
  void remove(SourceRecord record) {
    if (!idHashes.isEmpty()) {
      idHashes.remove(hashOf(record));
    }
  }

  private String hashOf(SourceRecord record) {
    return inspector.nameOf(record).idHash();
  }
}
