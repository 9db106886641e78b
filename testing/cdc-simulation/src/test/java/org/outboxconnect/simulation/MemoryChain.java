package org.outboxconnect.simulation;

import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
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

  MemoryChain(boolean canBeCopied) {
    this.canBeCopied = canBeCopied;
  }

  void set(Outage next) {
    outage = next;
  }

  boolean passes(SourceRecord record) {
    if (ChangeEvents.isHeartbeat(record)) {
      return outage != Outage.OF_CONVERTER;
    }
    Object row = ChangeInspector.field(record.value(), "after");
    return outage == Outage.NONE
        && !Event.Payload.FAILS_IN_CHAIN.json.equals(ChangeInspector.field(row, "payload"));
  }

  Diagnosis diagnose(SourceRecord record) {
    if (!canBeCopied || passes(record)) {
      return Diagnosis.UNKNOWN;
    }
    return outage == Outage.OF_SMT
        ? new Diagnosis("ConnectException", Diagnosis.Kind.UNREACHABLE)
        : new Diagnosis("DataException", Diagnosis.Kind.REPEATED);
  }
}
