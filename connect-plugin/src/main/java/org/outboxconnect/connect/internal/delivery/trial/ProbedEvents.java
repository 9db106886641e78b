package org.outboxconnect.connect.internal.delivery.trial;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.policy.History;

/**
 * The undelivered events that have been <i>probed</i>: a {@link ChainProbe} has passed them through
 * the SMTs as a trial, without sending them. These trials are unrelated to the CDC relay's probe
 * rows.
 *
 * <p>Normally, an event that an SMT drops is meant to be filtered out. But suppose that the
 * connector has an SMT that removes duplicates. That SMT may record an event as seen during the
 * trial, and then drop the real delivery as a duplicate. So if an SMT drops a probed event, the CDC
 * task parks the event instead of losing it.
 *
 * <p>Thread-safe.
 */
public final class ProbedEvents {

  private final EventInspector inspector;

  /**
   * The hashes of the probed events' IDs. The set needs no size limit, because it cannot have more
   * entries than the number of events that have been parked.
   */
  private final Set<String> idHashes = ConcurrentHashMap.newKeySet();

  /**
   * Creates the set with the events that earlier tasks have already passed through the SMTs as a
   * trial, to diagnose their failures.
   */
  public ProbedEvents(History history, EventInspector inspector) {
    this.inspector = inspector;
    idHashes.addAll(history.diagnosed());
  }

  /** Notes that the event has been probed. */
  public void add(SourceRecord record) {
    idHashes.add(hashOf(record));
  }

  /** Whether the event has been probed, and is not yet acknowledged. */
  public boolean contains(SourceRecord record) {
    return !idHashes.isEmpty() && idHashes.contains(hashOf(record));
  }

  /** Forgets an event that Kafka has acknowledged. */
  public void remove(SourceRecord record) {
    if (!idHashes.isEmpty()) {
      idHashes.remove(hashOf(record));
    }
  }

  private String hashOf(SourceRecord record) {
    return inspector.nameOf(record).idHash();
  }
}
