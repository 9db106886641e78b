package org.outboxconnect.spring.internal.producer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;

/**
 * Makes the application's Kafka consumers report their polled records to {@link ConsumedIds}. A
 * send can then recognize a header {@code eventId} that a listener has copied from its record.
 */
public final class ConsumerHooks<K, V> implements ConsumerInterceptor<K, V> {

  private static final String KEY = ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG;

  /** Called by Kafka's consumer. */
  public ConsumerHooks() {}

  /** Hooks a bean that is a consumer factory, or a container or container factory that has one. */
  static void hook(@Nullable Object bean) {
    if (bean instanceof DefaultKafkaConsumerFactory<?, ?> consumers
        && !(bean instanceof ScopedObject)) {
      addTo(consumers);
    } else if (bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> containers) {
      hook(containers.getConsumerFactory());
    } else if (bean instanceof AbstractMessageListenerContainer<?, ?>) {
      hook(SpringInternals.CONSUMER_FACTORY.on(bean));
    }
  }

  /** Adds the hook after the application's interceptors, which may change the records. */
  private static void addTo(DefaultKafkaConsumerFactory<?, ?> factory) {
    Object own = factory.getConfigurationProperties().getOrDefault(KEY, "");
    List<Object> interceptors =
        new ArrayList<>(own instanceof Collection<?> list ? list : ConnectorModel.split("" + own));
    if (!interceptors.contains(ConsumerHooks.class.getName())) {
      interceptors.add(ConsumerHooks.class.getName());
      factory.updateConfigs(Map.of(KEY, interceptors));
    }
  }

  /** Ignores an empty poll, because a container keeps polling while it retries earlier records. */
  @Override
  public ConsumerRecords<K, V> onConsume(ConsumerRecords<K, V> records) {
    if (!records.isEmpty()) {
      ConsumedIds.set(records);
    }
    return records;
  }

  @Override
  public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
