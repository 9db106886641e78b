package org.outboxconnect.test.spring;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.spring.EventHeaders;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.spring.internal.publish.Events;
import org.outboxconnect.test.CommittedEvent;
import org.outboxconnect.test.internal.StoredEvents;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * An {@link Outbox} without a database, for unit tests and Spring Boot test slices. It serializes
 * and validates events as the real outbox does, but needs no transaction. If an event is published
 * in a transaction that rolls back, the event disappears. Payloads keep the whitespace and member
 * order that the JSON mapper wrote, because no database normalizes them. Thread-safe.
 */
public final class InMemoryOutbox implements Outbox {

  private final JsonCodec codec;
  private final Events converter;
  private final List<CommittedEvent> events = new CopyOnWriteArrayList<>();

  /** Uses a default Jackson mapper and the default limits. */
  public InMemoryOutbox() {
    this(new StaticListableBeanFactory());
  }

  /**
   * Uses the application's JSON mapper, {@link OutboxWriter} and {@link EventHeaders} beans, if it
   * has them.
   */
  InMemoryOutbox(BeanFactory beans) {
    codec = JsonCodec.of(beans);
    OutboxWriter writer =
        beans
            .getBeanProvider(OutboxWriter.class)
            .getIfAvailable(() -> OutboxWriter.builder().serializer(codec.serializer()).build());
    converter = new Events(writer, beans);
  }

  @Override
  public List<UUID> publishAll(Collection<?> published) {
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalTransactionStateException(
          "Cannot publish: the transaction is read-only. [Hint: publish in a read-write transaction]");
    }
    List<OutboxEvent> batch = converter.of(published);
    var _ = converter.writer().commands(batch); // called only to validate the events
    List<CommittedEvent> added = batch.stream().map(this::stored).toList();
    events.addAll(added);
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              if (status != STATUS_COMMITTED) {
                events.removeAll(added);
              }
            }
          });
    }
    return batch.stream().map(OutboxEvent::id).toList();
  }

  private CommittedEvent stored(OutboxEvent event) {
    if (event.aggregateType().startsWith(Envelope.TYPE_PREFIX)) {
      // This event is a Kafka record that was sent through an OutboxProducer. The event's public
      // methods do not return all parts of that record, but the row that the writer would store has
      // them all. So build that row and decode it.
      return StoredEvents.decode(
          converter.writer().rows(List.of(event), Integer.MAX_VALUE).get(0),
          Map.of(PayloadFormat.MARKER, PayloadFormat.BYTES.marker()));
    }
    byte[] value =
        event.isJson()
            ? event.payloadJson().getBytes(StandardCharsets.UTF_8)
            : event.payloadBytes();
    return new CommittedEvent(
        event.id(),
        event.aggregateType(),
        event.aggregateId(),
        event.eventType(),
        value == null ? null : ByteBuffer.wrap(value),
        event.headers(),
        event.topic().orElse(null),
        StandardCharsets.UTF_8.encode(event.aggregateId()));
  }

  /**
   * Returns the events that the given class represents, deserialized as instances of that class.
   * The events are selected as in {@link OutboxTester#committed(Class)}.
   */
  public <T> List<T> committed(Class<T> type) {
    return TypedEvents.read(committed(), type, codec);
  }

  /**
   * Returns the payloads of all events that explicitly name this topic, deserialized with the
   * application's JSON mapper.
   */
  public <T> List<T> committed(String topic, Class<T> type) {
    return TypedEvents.read(committed(), topic, type, codec);
  }

  /**
   * Returns all events in the order in which they were published, including those of a transaction
   * that is still open.
   */
  public List<CommittedEvent> committed() {
    return List.copyOf(events);
  }

  /** Discards all events. */
  public void clear() {
    events.clear();
  }
}
