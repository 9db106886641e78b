package org.outboxconnect.connect.internal.delivery;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Parking;
import org.outboxconnect.relay.internal.engine.Refusal;

/** What a {@link Delivery} needs from the relay whose records it sends. */
public interface EventSource {

  /**
   * Adds records to the {@link SendGate}, the queue from which they go to Connect, and returns
   * whether the gate may release some. It can wait briefly.
   */
  boolean fillGate() throws InterruptedException;

  /**
   * Receives a record's outcome. It is called before the gate can release a later record, and on
   * any thread.
   *
   * @param metadata null if the record has not reached Kafka
   * @param refusal why the record has not reached Kafka; given only if the relay {@link #resends}
   */
  void settled(SourceRecord record, @Nullable RecordMetadata metadata, @Nullable Refusal refusal);

  /** Whether the relay itself sends a record again that has not reached Kafka, as polling does. */
  boolean resends();

  /**
   * Returns what would follow if the record's event were parked: whether it is parked already,
   * would be retried automatically, or would wait for an operator.
   */
  Parking parkingOf(SourceRecord record);

  /**
   * Parks the event at which the task has failed. If parking fails, the restarted task fails at the
   * same event again.
   *
   * @param isInChain true if an SMT, a converter or the producer has failed; false if Kafka has
   *     refused the event
   */
  void park(SourceRecord record, String cause, boolean isInChain);

  /**
   * Parks an event that an SMT has dropped after a trial run (see {@link ChainProbe}), and holds
   * only its aggregate. A relay that {@link #resends} never gets this call, because it parks every
   * event that stays dropped.
   */
  default void parkDropped(SourceRecord record) {}

  /**
   * The end of the error message about a record that Kafka has refused after the gate had sent it
   * alone, without any later record.
   */
  String remedyAfterRefusal();
}
