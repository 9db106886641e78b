package org.outboxconnect.spring.internal.idempotent;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ConsumerPostProcessor;

/**
 * Makes a consumer factory wrap the Kafka consumers of an {@link IdempotentContainer} in a {@link
 * GuardedConsumer}. Unrelated listeners share the factory, and its post-processors are not told
 * whose consumer they get. Kafka configures this interceptor just before, on the same thread, with
 * settings that name the container.
 */
public final class ConsumerProbe implements ConsumerInterceptor<Object, Object> {
  private static final String CONTAINER = "outbox.idempotent.container";
  private static final ThreadLocal<@Nullable IdempotentContainer> CREATING = new ThreadLocal<>();
  private static final ConsumerPostProcessor<Object, Object> WRAPPER = ConsumerProbe::wrap;

  /** Called by Kafka's consumer. */
  public ConsumerProbe() {}

  /** Hooks the container's consumers, and returns false if its factory does not support that. */
  static synchronized boolean hook(IdempotentContainer hooked) {
    ConsumerFactory<Object, Object> factory = hooked.consumers();
    if (!factory.getPostProcessors().contains(WRAPPER)) {
      factory.addPostProcessor(WRAPPER);
    }
    if (!factory.getPostProcessors().contains(WRAPPER)) {
      return false;
    }
    Map<String, Object> given = hooked.settings();
    Object own = given.getOrDefault(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, "");
    List<Object> interceptors =
        new ArrayList<>(own instanceof Collection<?> list ? list : ConnectorModel.split("" + own));
    interceptors.add(ConsumerProbe.class.getName());
    // Copy the properties, which other containers may share.
    Properties settings =
        (Properties) hooked.container.getContainerProperties().getKafkaConsumerProperties().clone();
    settings.put(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, interceptors);
    settings.put(CONTAINER, hooked);
    // The broker would create a missing topic with its own defaults, often with one replica. That
    // stays allowed where only an offset in the empty topic keeps its first records from being
    // skipped. A retry container cannot tell yet whether it will store progress.
    if (!given.containsKey(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG)
        && (hooked.startsAtBeginning() || (hooked.main == null && hooked.progress().isPresent()))) {
      settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false");
    }
    hooked.container.getContainerProperties().setKafkaConsumerProperties(settings);
    return true;
  }

  private static Consumer<Object, Object> wrap(Consumer<Object, Object> consumer) {
    IdempotentContainer hooked = CREATING.get();
    CREATING.remove();
    return hooked == null ? consumer : GuardedConsumer.around(consumer, hooked);
  }

  @Override
  public void configure(Map<String, ?> settings) {
    CREATING.set((IdempotentContainer) settings.get(CONTAINER));
  }

  @Override
  public ConsumerRecords<Object, Object> onConsume(ConsumerRecords<Object, Object> records) {
    return records;
  }

  @Override
  public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

  /** Kafka also calls this method if the creation of the consumer fails. */
  @Override
  public void close() {
    CREATING.remove();
  }
}
