package org.outboxconnect.spring.internal.producer;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ConsumerPostProcessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;

/**
 * Makes the application's Kafka consumers report their polled records to {@link ConsumedIds}. A
 * send can then recognize a header {@code eventId} that a listener has copied from its record.
 */
final class ConsumerHooks<K, V> implements ConsumerPostProcessor<K, V> {

  private ConsumerHooks() {}

  /** Hooks a bean that is a consumer factory, or a container or container factory that has one. */
  static void hook(@Nullable Object bean) {
    if (bean instanceof ConsumerFactory<?, ?> consumers && !(bean instanceof ScopedObject)) {
      addTo(consumers);
    } else if (bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> containers) {
      hook(containers.getConsumerFactory());
    } else if (bean instanceof AbstractMessageListenerContainer<?, ?>) {
      hook(SpringInternals.CONSUMER_FACTORY.on(bean));
    }
  }

  private static <K, V> void addTo(ConsumerFactory<K, V> factory) {
    if (factory.getPostProcessors().stream().noneMatch(ConsumerHooks.class::isInstance)) {
      factory.addPostProcessor(new ConsumerHooks<>());
    }
  }

  /** Returns a dynamic proxy, because the interface differs between Kafka 3 and 4. */
  @Override
  @SuppressWarnings("unchecked")
  public Consumer<K, V> apply(Consumer<K, V> consumer) {
    return (Consumer<K, V>)
        Proxy.newProxyInstance(
            Consumer.class.getClassLoader(),
            new Class<?>[] {Consumer.class},
            (proxy, method, arguments) ->
                method.getName().equals("equals")
                    ? (Object) (proxy == arguments[0])
                    : call(consumer, method, arguments));
  }

  private static @Nullable Object call(
      Consumer<?, ?> consumer, Method method, @Nullable Object @Nullable [] arguments)
      throws Throwable {
    try {
      Object result = method.invoke(consumer, arguments);
      // Ignore an empty poll, because a container keeps polling while it retries earlier records.
      if (result instanceof ConsumerRecords<?, ?> records && !records.isEmpty()) {
        ConsumedIds.set(records);
      }
      return result;
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}
