package org.outboxconnect.simulation;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;

/** A worker's SMTs and converters. */
final class MemoryChain {

  enum Outage {
    NONE,
    /** Heartbeats fail too, and the exception says nothing. */
    OF_CONVERTER,
    /** Only events fail, with a network error. */
    OF_SMT
  }

  /** False if only the worker knows the plugins, so that every probe passes. */
  private final boolean canBeCopied;

  private Outage outage = Outage.NONE;

  /** The events that have passed a probe, if an SMT drops the IDs that it has seen; or null. */
  private Set<Object> seenByProbes;

  MemoryChain(boolean canBeCopied) {
    this.canBeCopied = canBeCopied;
  }

  /** Makes an SMT drop an event that a probe has passed. */
  void dropSeenEvents() {
    seenByProbes = new HashSet<>();
  }

  boolean drops(SourceRecord record) {
    return seenByProbes != null && seenByProbes.contains(idOf(record));
  }

  /** An operator clears the SMT's store before retrying an event. */
  void forget(String id) {
    if (seenByProbes != null) {
      seenByProbes.remove(id);
    }
  }

  private static Object idOf(SourceRecord record) {
    return Wire.column(record, "id");
  }

  void set(Outage next) {
    outage = next;
  }

  boolean passes(SourceRecord record) {
    if (ChangeEvents.isHeartbeat(record)) {
      return outage != Outage.OF_CONVERTER;
    }
    return outage == Outage.NONE
        && !Event.Payload.FAILS_IN_CHAIN.json.equals(Wire.column(record, "payload"));
  }

  Diagnosis diagnose(SourceRecord record) {
    if (seenByProbes != null && canBeCopied && passes(record) && idOf(record) != null) {
      seenByProbes.add(idOf(record));
    }
    if (!canBeCopied || passes(record)) {
      return Diagnosis.UNKNOWN;
    }
    return outage == Outage.OF_SMT
        ? new Diagnosis("ConnectException", Diagnosis.Kind.UNREACHABLE)
        : new Diagnosis("DataException", Diagnosis.Kind.REPEATED);
  }
}
