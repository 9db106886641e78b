package org.outboxconnect.connect.internal.delivery;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.History;

/**
 * The undelivered events that a {@link ChainProbe} has passed through the SMTs as a trial.
 *
 * <p>Normally, an event that an SMT drops is meant to be filtered out. The task cannot assume that
 * for a probed event. An SMT that removes duplicates may have recorded the event as seen during the
 * trial, and would then drop the real delivery as a duplicate. So if an SMT drops a probed event,
 * the CDC task parks the event instead of losing it.
 *
 * <p>Thread-safe.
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
