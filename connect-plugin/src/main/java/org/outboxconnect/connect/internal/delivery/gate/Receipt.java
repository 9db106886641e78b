package org.outboxconnect.connect.internal.delivery.gate;

import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Shows whether Kafka has acknowledged a batch of records. Thread-safe.
 *
 * <p>The {@link SendGate} is the send queue of the connector's task. The gate returns a receipt for
 * each batch that a caller adds. The receipt is the only way for that caller to learn that Kafka
 * has the records. Besides events, a batch can contain heartbeat records.
 *
 * <p>A receipt also covers all events that were added before its batch, unless a method says
 * otherwise. A record that an SMT has dropped counts as acknowledged.
 */
public final class Receipt {

  /** A receipt for no records, which always counts as acknowledged. */
  public static final Receipt NOTHING = new Receipt(null, 0, List.of());

  private final @Nullable SendGate gate;

  /** How many records had been added to the gate, up to and including the batch. */
  private final long end;

  private final List<SourceRecord> batch;

  Receipt(@Nullable SendGate gate, long end, List<SourceRecord> batch) {
    this.gate = gate;
    this.end = end;
    this.batch = batch;
  }

  /** Whether the batch for which this receipt was issued has no record. */
  public boolean isEmpty() {
    return batch.isEmpty();
  }

  /** The records of the batch, in their order. */
  public List<SourceRecord> records() {
    return batch;
  }

  /** Returns a receipt for only those records of the batch that Kafka has not acknowledged yet. */
  public Receipt unacknowledged() {
    return gate == null ? this : new Receipt(gate, end, gate.unsettledAmong(batch, end));
  }

  /**
   * Whether Kafka has acknowledged the events of the batch and all earlier events. Heartbeats may
   * still be in flight.
   */
  public boolean isAcknowledged() {
    return gate == null || gate.hasSettledEvents(end);
  }

  /**
   * Like {@link #isAcknowledged}, but Kafka must also have acknowledged the heartbeat records up to
   * this batch. The difference matters for source offsets: while a heartbeat is unacknowledged,
   * Connect does not store the offset of any later record.
   */
  public boolean isAcknowledgedWithHeartbeats() {
    return gate == null || gate.hasSettled(end);
  }

  /**
   * Whether Kafka has the records of this batch. Unlike {@link #isAcknowledged}, it ignores earlier
   * records, which may be stalled in other partitions.
   */
  public boolean isBatchAcknowledged() {
    return gate == null || gate.hasSettled(batch, end);
  }

  /**
   * Waits up to the given time for {@link #isBatchAcknowledged} to become true, and returns its
   * value.
   */
  public boolean awaitBatch(long maxMillis) throws InterruptedException {
    return gate == null || gate.awaitSettled(batch, end, maxMillis);
  }

  /**
   * Returns a receipt that covers the records only up to and including the given one. If that
   * record is not in the batch, it returns this receipt.
   */
  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  public Receipt upTo(SourceRecord record) {
    for (int i = 0; i < batch.size(); i++) {
      if (batch.get(i) == record) {
        return new Receipt(gate, end - batch.size() + i + 1, List.of(record));
      }
    }
    return this;
  }
}
