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
   * whether that queue may release records to Connect in this poll. This method can wait briefly.
   */
  boolean fillGate() throws InterruptedException;

  /**
   * Receives a record's outcome. This method is called before the {@link SendGate} can release a
   * later record. Any thread may call it.
   *
   * @param metadata null if the record has not reached Kafka
   * @param refusal why the record has not reached Kafka; given only if the relay {@link #resends}
   */
  void settled(SourceRecord record, @Nullable RecordMetadata metadata, @Nullable Refusal refusal);

  /**
   * Whether the relay itself retries a record that has not reached Kafka. The polling relay does,
   * and the CDC relay does not.
   */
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
   * Parks an event that an SMT has dropped after a trial run (see {@link ChainProbe}). The SMT may
   * have taken the event for a duplicate of that trial. Only the later events of the same aggregate
   * are held. A relay that {@link #resends} never gets this call, because such a relay parks every
   * event that an SMT keeps dropping.
   */
  default void parkDropped(SourceRecord record) {}

  /**
   * Returns the advice for operators that ends the error message about a refused record. That
   * message is used when Kafka refuses a record that was sent alone, without any later record
   * following it.
   */
  String remedyAfterRefusal();
}
