package org.outboxconnect.connect.internal.delivery.trial;

import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of the last record that Connect has taken from the task to pass to the SMTs. Some
 * SMTs modify their input. If the record then fails, the task needs the unmodified record to
 * diagnose or park it, so this class undoes the modifications from the copy.
 *
 * <p>One copy is enough, because the record to diagnose or park is always the last one that Connect
 * has taken. That holds even if the record passes the SMTs and Kafka refuses it later. If Kafka
 * might refuse a record, the task gives Connect no further record until the outcome is known.
 */
public final class ChainInput {

  private record Taken(SourceRecord record, SourceRecord copy) {}

  private final boolean hasForeignSmts;
  private volatile @Nullable Taken last;

  /**
   * Creates an instance that copies records only if the connector has third-party SMTs. Our own
   * SMTs leave their input unchanged, so they need no copy.
   */
  public ChainInput(boolean hasForeignSmts) {
    this.hasForeignSmts = hasForeignSmts;
  }

  /** Saves a copy of the record. Call it before Connect passes the record to the SMTs. */
  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  public void remember(SourceRecord record) {
    Taken taken = last;
    if (taken != null && taken.record == record) {
      // Connect takes a record again if it could not create the record's topic. Undo the changes
      // from the SMTs' first run.
      restore();
    } else if (hasForeignSmts) {
      last = new Taken(record, RecordCopies.of(record));
    }
  }

  /** Undoes what the SMTs have changed in the last record. */
  public void restore() {
    Taken taken = last;
    if (taken != null) {
      RecordCopies.restore(taken.record, taken.copy);
    }
  }
}
