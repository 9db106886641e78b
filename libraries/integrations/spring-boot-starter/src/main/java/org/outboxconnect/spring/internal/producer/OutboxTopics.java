package org.outboxconnect.spring.internal.producer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxProducer;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;

/**
 * Decides which topics are <i>captured</i>, which means that sends to them go through the outbox.
 * Those are the topics that match {@code outbox.kafka.topics}. This class looks up beans only when
 * it needs them, because the bean post-processor {@link ProducerHooks} creates this object before
 * the ordinary beans exist. Thread-safe.
 */
final class OutboxTopics {
  private final ApplicationContext context;
  private final ExplicitTopics listed;
  private final Map<String, Object> producerSettings = new HashMap<>();
  private final Set<String> retryTopics = ConcurrentHashMap.newKeySet();
  private volatile @Nullable CurrentTransaction transaction;

  OutboxTopics(ApplicationContext context) {
    this.context = context;
    Binder binder = Binder.get(context.getEnvironment());
    binder
        .bind("outbox.kafka.keep-event-id", Boolean.class)
        .ifBound(keeps -> producerSettings.put(OutboxProducer.KEEP_EVENT_ID_CONFIG, keeps));
    this.listed =
        new ExplicitTopics(
            binder.bind("outbox.kafka.enabled", Boolean.class).orElse(true)
                ? binder
                    .bind("outbox.kafka.topics", Bindable.listOf(String.class))
                    .orElse(List.of())
                : List.of());
  }

  /**
   * Returns a producer factory's settings together with the settings that are specific to {@code
   * OutboxProducer}. {@code OutboxProducer} is the Kafka producer that writes to the outbox. If the
   * factory already has a value for one of those settings, that value is kept.
   */
  Map<String, Object> complete(Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(producerSettings);
    all.putAll(settings);
    return all;
  }

  /** Whether {@code outbox.kafka.keep-event-id} is set. */
  boolean choosesEventIds() {
    return producerSettings.containsKey(OutboxProducer.KEEP_EVENT_ID_CONFIG);
  }

  boolean isEmpty() {
    return listed.entries().isEmpty();
  }

  boolean captures(String topic) {
    return listed.captures(topic) && (listed.names(topic) || !retryTopics.contains(topic));
  }

  /**
   * Keeps a retry topic from being captured, even if it matches a pattern in {@code
   * outbox.kafka.topics}. A retry topic is one to which Spring Kafka sends the records that a
   * listener has to process again. This method throws if the property lists the topic by its exact
   * name.
   *
   * <p>By default, the outbox gives each record a new event ID. If a retry went through the outbox,
   * the inbox would take it for a new event, so the original event could be applied twice.
   */
  void excludeRetryTopic(String topic) {
    retryTopics.add(topic);
    if (listed.names(topic)) {
      throw new InvalidInputException(
          "outbox.kafka.topics lists [%s], which belongs to a listener's retries, so an event could be applied twice"
              .formatted(topic),
          "remove it from the list");
    }
  }

  /**
   * Returns the {@link CurrentTransaction} bean. The bean is cached for sends during shutdown,
   * because an application context that is closing does not create beans.
   */
  CurrentTransaction transaction() {
    CurrentTransaction known = transaction;
    if (known == null) {
      known = context.getBean(CurrentTransaction.class);
      transaction = known;
    }
    return known;
  }
}
