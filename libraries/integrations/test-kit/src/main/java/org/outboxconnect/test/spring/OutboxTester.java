package org.outboxconnect.test.spring;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.spring.internal.BeanNames;
import org.outboxconnect.spring.internal.EventClass;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.test.CommittedEvent;
import org.outboxconnect.test.OutboxRecorder;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reads the events that the current test method has committed, and delivers events to the
 * application's inbox listeners without Kafka. {@link AutoConfigureOutboxTester} provides the bean.
 * Tests that share a database must not run in parallel, because each would see the other's events.
 */
public final class OutboxTester {

  private final BeanFactory beans;
  private final DataSource dataSource;
  private final OutboxProperties properties;
  private final JsonCodec codec;
  private volatile @Nullable OutboxRecorder recorder;

  OutboxTester(
      BeanFactory beans, DataSource dataSource, OutboxProperties properties, JsonCodec codec) {
    this.beans = beans;
    this.dataSource = dataSource;
    this.properties = properties;
    this.codec = codec;
  }

  /**
   * Returns the committed events of a Java class in commit order, deserialized with the
   * application's JSON mapper. If the class has no {@code @AggregateEvent} annotation, this method
   * selects the events by comparing the class's simple name with each event's header {@code
   * __TypeId__} or event type. For a sealed type, the result includes the events of its subtypes.
   * Tombstones are left out.
   *
   * @throws AssertionError if the test's own transaction is still open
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
   * Returns all committed events in commit order. If an event holds only a reference to its
   * payload, the payload is fetched from the {@link PayloadStore} bean.
   *
   * @throws AssertionError if the test's own transaction is still open
   */
  public List<CommittedEvent> committed() {
    if (TransactionSynchronizationManager.isActualTransactionActive()) {
      throw new AssertionError(
          "The test's transaction is still open, and only committed events are published. [Hint:"
              + " remove @Transactional from the test, or call TestTransaction.flagForCommit() and"
              + " TestTransaction.end() first]");
    }
    return recorder().events().stream().map(this::resolved).toList();
  }

  private CommittedEvent resolved(CommittedEvent event) {
    PayloadStore store = beans.getBeanProvider(PayloadStore.class).getIfAvailable();
    return store == null ? event : References.resolve(event, store);
  }

  /** The recorder of the current test method. */
  public OutboxRecorder recorder() {
    OutboxRecorder current = recorder;
    if (current == null) {
      throw new IllegalStateException(
          "Events are recorded only during a test method of a class with"
              + " @AutoConfigureOutboxTester");
    }
    return current;
  }

  /**
   * Delivers an event and then its duplicate to each consumer that reads its topic. Each delivery
   * passes through the inbox and commits a Spring transaction of its own. A listener's exception
   * rolls that transaction back and reaches the test; there are no retries and no dead letters.
   *
   * @param event an instance of an {@code @AggregateEvent} class, an {@link OutboxEvent}, a {@link
   *     CommittedEvent}, or an {@link InboxMessage} of any topic
   * @throws AssertionError if no inbox listener reads the topic
   */
  public void deliverTwice(Object event) throws Exception {
    InboxMessage message = messageOf(event);
    List<Listeners.Consumer> all = Listeners.of(beans);
    List<Listeners.Consumer> readers =
        all.stream().filter(consumer -> consumer.topics().contains(message.topic())).toList();
    if (!deliverToIdempotent(consumers -> consumers.deliver(message)) && readers.isEmpty()) {
      throw new AssertionError(
          "No inbox listener reads topic [%s]. Consumers and their topics: %s"
              .formatted(
                  message.topic(), all.stream().map(each -> each.name() + each.topics()).toList()));
    }
    for (Listeners.Consumer consumer : readers) {
      deliver(consumer, message);
      deliver(consumer, message);
    }
  }

  /**
   * Delivers a record and then its duplicate to each {@code @Idempotent} listener of a topic,
   * without serializing its key and value.
   *
   * @throws AssertionError if no such listener reads the topic
   */
  public void deliverTwice(String topic, @Nullable Object key, @Nullable Object value)
      throws Exception {
    ConsumerRecord<Object, Object> record = new ConsumerRecord<>(topic, 0, 0, key, value);
    record.headers().add("eventId", UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
    if (!deliverToIdempotent(consumers -> consumers.deliver(record))) {
      throw new AssertionError("No @Idempotent listener reads topic [%s]".formatted(topic));
    }
  }

  private boolean deliverToIdempotent(Predicate<IdempotentConsumers> delivery) throws Exception {
    IdempotentConsumers consumers =
        beans.getBeanProvider(IdempotentConsumers.class).getIfAvailable();
    try {
      return consumers != null && delivery.test(consumers) && delivery.test(consumers);
    } catch (RuntimeException e) {
      boolean isWrapped = e.getClass().getSimpleName().equals("ListenerExecutionFailedException");
      throw isWrapped && e.getCause() instanceof Exception thrown ? thrown : e;
    }
  }

  @SuppressWarnings("try") // the try block never uses its resource, and only needs it to be closed
  private void deliver(Listeners.Consumer consumer, InboxMessage message) throws Exception {
    MessageContext context = consumer.context();
    if (consumer.filter().test(message)) {
      try (AutoCloseable _ = context == null ? null : context.open(message)) {
        apply(consumer, message);
      }
    }
  }

  private void apply(Listeners.Consumer consumer, InboxMessage message) throws Exception {
    ConsumedIds.set(message.headers());
    String schema = properties.getInbox().getSchema();
    Inbox named = Inbox.forConsumer(consumer.name());
    Inbox inbox = schema == null ? named : named.inSchema(schema);
    var _ =
        beans
            .getBean(BeanNames.of("inboxTransactionRunner", beans), TransactionRunner.class)
            .run(transaction ->
                inbox.apply(
                    transaction,
                    message.id(),
                    (connection, id) -> consumer.handler().handle(connection, message)));
  }

  private InboxMessage messageOf(Object event) {
    if (event instanceof InboxMessage message) {
      return message;
    }
    if (event instanceof CommittedEvent committed) {
      return resolved(committed)
          .toMessage(
              Objects.requireNonNullElseGet(
                  committed.topic(), () -> properties.topicOf(committed.aggregateType())));
    }
    if (event instanceof OutboxEvent written) {
      return messageOf(CommittedEvent.of(written, dataSource));
    }
    return messageOf(
        eventClass(event.getClass())
            .toEvent(event, OutboxEvent.builder(codec.serializer()), beans));
  }

  private static EventClass eventClass(Class<?> type) {
    return EventClass.of(type)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "[%s] is not an event class. [Hint: annotate it with @AggregateEvent, or call deliverTwice(topic, key, value)]"
                    .formatted(type.getName())));
  }

  void startRecording() {
    recorder = OutboxRecorder.start(dataSource, properties.getTable());
  }

  void stopRecording() {
    OutboxRecorder current = recorder();
    recorder = null;
    current.close();
  }
}
