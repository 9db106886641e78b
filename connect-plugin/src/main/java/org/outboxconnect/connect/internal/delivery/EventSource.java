package org.outboxconnect.connect.internal.delivery;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Parking;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.relay.internal.engine.Refusal;

/** What a {@link Delivery} needs from the relay whose records it sends. */
public interface EventSource {

  /**
   * Adds records to the {@link SendGate}. The gate is the queue from which the task hands records
   * to Kafka Connect. Returns whether the gate may release records in the current poll. This method
   * can wait briefly.
   */
  boolean fillGate() throws InterruptedException;

  /**
   * Tells the relay whether a record has reached Kafka. This method is called before the {@link
   * SendGate} can release a later record. Any thread may call it.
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
   * Returns how the record's event would be retried if the task parked it. The result is {@code
   * TEMPORARY} if the relay would retry the event automatically, and {@code FINAL} if only an
   * operator could retry it. The result is {@code REPEATED} if the event is parked already, and the
   * record is an automatic retry of that event.
   */
  Parking parkingOf(SourceRecord record);

  /**
   * Parks the event that has caused the Kafka Connect task to fail, so that the restarted task can
   * continue with other events. If the event cannot be parked, the restarted task fails at the same
   * event again.
   *
   * @param isInChain true if an SMT, a converter or the producer has failed; false if Kafka has
   *     refused the event
   */
  void park(SourceRecord record, String cause, boolean isInChain);

  /**
   * Parks an event that an SMT may have dropped by mistake. Only the later events of the same
   * aggregate wait for the parked event.
   *
   * <p>Such a mistake can be caused by a trial run. After an event has failed, the task can pass it
   * through a second instance of each SMT as a trial, without sending it (see {@link ChainProbe}).
   * Suppose that an SMT removes duplicates, and that its instances share a store of the IDs that
   * they have seen. The trial run adds the event's ID to that store. When the task later tries to
   * send the event, the SMT takes it for a duplicate and drops it. Unless the event is parked, it
   * is lost.
   *
   * <p>A relay that {@link #resends} does not need this call and never gets it, because such a
   * relay parks every event that an SMT keeps dropping.
   */
  default void parkDropped(SourceRecord record) {}

  /**
   * Returns advice for operators on what to do about a record that Kafka has refused.
   *
   * <p>If a topic might refuse a record, the {@link SendGate} sends that record alone, which means
   * that no later record follows until the outcome is known. If Kafka then does refuse the record,
   * the task fails with an error message that names the event and ends with this advice.
   */
  String remedyAfterRefusal();
}
