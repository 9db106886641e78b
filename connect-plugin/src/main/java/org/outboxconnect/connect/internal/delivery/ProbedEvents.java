package org.outboxconnect.connect.internal.delivery;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.History;

/**
 * The undelivered events that a {@link ChainProbe} has passed through the SMTs as a trial. An SMT
 * that drops duplicates may have recorded such an event as seen. If an SMT later drops the event,
 * the task therefore cannot assume that the event was meant to be filtered out. Thread-safe.
 */
final class ProbedEvents {

  private final EventInspector inspector;

  /**
   * The hashes of the probed events' IDs. The set needs no size limit, because it has at most one
   * hash for each event that was parked.
   */
  private final Set<String> idHashes = ConcurrentHashMap.newKeySet();

  /**
   * Creates the set with the events that earlier tasks have already passed through the SMTs as a
   * trial, to diagnose their failures.
   */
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
