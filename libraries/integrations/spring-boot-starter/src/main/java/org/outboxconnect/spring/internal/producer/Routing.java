package org.outboxconnect.spring.internal.producer;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxProducer;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.spring.internal.Requests;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.core.ProducerPostProcessor;

/**
 * Makes the producers of a Spring Kafka {@link ProducerFactory} write a record to the outbox if its
 * topic is listed in {@code outbox.kafka.topics}. Records for all other topics go directly to
 * Kafka. This class wraps each producer in a dynamic proxy, because the {@code Producer} interface
 * differs between Kafka 3 and 4.
 */
record Routing<K, V>(ProducerFactory<K, V> factory, ProducerHooks hooks)
    implements ProducerPostProcessor<K, V> {

  @Override
  @SuppressWarnings("unchecked")
  public Producer<K, V> apply(Producer<K, V> direct) {
    return (Producer<K, V>)
        Proxy.newProxyInstance(
            Producer.class.getClassLoader(),
            new Class<?>[] {Producer.class},
            new Router(direct, ProducerSettingsProbe.take()));
  }

  private final class Router implements InvocationHandler {
    private final Producer<K, V> direct;
    private final @Nullable Map<String, Object> settings;
    private @Nullable Producer<K, V> outbox;

    Router(Producer<K, V> direct, @Nullable Map<String, Object> settings) {
      this.direct = direct;
      this.settings = settings;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    public @Nullable Object invoke(
        Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
      Object first = arguments == null ? null : arguments[0];
      if (method.getName().equals("equals")) {
        return proxy == first;
      }
      try {
        if (first instanceof ProducerRecord<?, ?> record
            && hooks.topics().captures(record.topic())) {
          return Requests.send(
              Arrays.stream(record.headers().toArray()).map(Header::key),
              () -> method.invoke(outbox(), arguments));
        }
        return method.invoke(direct, arguments);
      } catch (InvocationTargetException e) {
        throw e.getTargetException();
      } finally {
        if (method.getName().equals("close")) {
          closeOutbox();
        }
      }
    }

    /**
     * Returns the producer that writes to the outbox. Creating it fails if the application's
     * producer has settings that the outbox does not support. Such settings must not cause an error
     * as long as the application's producer sends to no topic in {@code outbox.kafka.topics}. The
     * outbox's producer is therefore created only at the first send to such a topic.
     */
    private synchronized Producer<K, V> outbox() throws SQLException {
      try {
        if (settings == null) {
          throw new InvalidInputException(
              "The template overrides interceptor.classes, which hides its settings",
              "declare it as a bean");
        } else if (outbox == null) {
          hooks.admit(factory, settings);
          outbox =
              new OutboxProducer<>(
                  hooks.topics().complete(settings),
                  verified(factory.getKeySerializer(), settings.get("key.serializer")),
                  verified(factory.getValueSerializer(), settings.get("value.serializer")),
                  hooks.topics().transaction());
        }
        return outbox;
      } catch (RuntimeException e) {
        hooks.topics().transaction().preventCommit();
        throw e;
      }
    }

    private synchronized void closeOutbox() {
      if (outbox != null) {
        outbox.close();
      }
    }
  }

  /**
   * Returns the factory's serializer after checking that the application's producer uses a
   * serializer of the same class. The classes can differ, because a {@code KafkaTemplate} that
   * overrides settings creates its producers from a copy of the factory, whereas {@code factory} is
   * the original.
   *
   * @param used the serializer class that the producer's settings name. Kafka adds the class to
   *     those settings even if the producer was given a serializer instance instead of a class
   *     name.
   */
  private static <T> @Nullable Serializer<T> verified(
      @Nullable Serializer<T> serializer, @Nullable Object used) {
    if (serializer != null && !serializer.getClass().equals(used)) {
      throw new InvalidInputException(
          "The template has other serializers than the producer factory that it has copied",
          "declare it as a bean");
    }
    return serializer;
  }

  /** Returns a fixed text, so that the factory's settings are not printed. */
  @Override
  public String toString() {
    return "Outbox routing";
  }
}
