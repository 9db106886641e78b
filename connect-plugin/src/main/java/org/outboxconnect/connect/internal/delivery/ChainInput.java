package org.outboxconnect.connect.internal.delivery;

import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of the last record that Connect has taken, so that changes which the SMTs make to that record can be undone. Only that record can
 * be diagnosed or parked, because an event that Kafka may refuse is the last one in flight.
 */
final class ChainInput {

  private record Taken(SourceRecord record, SourceRecord copy) {}

  private final boolean hasForeignSmts;
  private volatile @Nullable Taken last;

  /**
   * Copies records only if the chain has third-party SMTs, because our own SMTs leave their input unchanged.
   */
  ChainInput(boolean hasForeignSmts) {
    this.hasForeignSmts = hasForeignSmts;
  }

  /** Saves a copy of the record. Call it before Connect passes the record to the SMTs. */
  @SuppressWarnings("ReferenceEquality") // two records can be equal
  void remember(SourceRecord record) {
    Taken taken = last;
    if (taken != null && taken.record == record) {
      restore(); // Connect takes a record again if it could not create its topic
    } else if (hasForeignSmts) {
      last = new Taken(record, RecordCopies.of(record));
    }
  }

  /** Undoes what the SMTs have changed in the last record. */
  void restore() {
    Taken taken = last;
    if (taken != null) {
      RecordCopies.restore(taken.record, taken.copy);
    }
  }
}
