package org.outboxconnect.simulation;

import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.delivery.Diagnosis.Scope;

/** A worker's SMTs and converters. */
final class MemoryChain {

  enum Outage {
    NONE,
    /** Heartbeats fail too, and the exception says nothing. */
    OF_CONVERTER,
    /** Only events fail, with a network error. */
    OF_SMT
  }

  private Outage outage = Outage.NONE;
  private boolean hasTaskSeenItWork;

  void set(Outage next) {
    outage = next;
  }

  void startTask() {
    hasTaskSeenItWork = false;
  }

  boolean passes(SourceRecord record) {
    if (ChangeEvents.isHeartbeat(record)) {
      hasTaskSeenItWork |= outage != Outage.OF_CONVERTER;
      return outage != Outage.OF_CONVERTER;
    }
    hasTaskSeenItWork |= outage == Outage.NONE;
    Object row = ChangeInspector.field(record.value(), "after");
    return outage == Outage.NONE
        && !Event.Payload.FAILS_IN_CHAIN.json.equals(ChangeInspector.field(row, "payload"));
  }

  Scope diagnosis() {
    return outage == Outage.OF_SMT ? Scope.OUTAGE : Scope.UNKNOWN;
  }

  /** False if no record could pass since the task started. */
  boolean mayPark() {
    return hasTaskSeenItWork;
  }
}
