package org.outboxconnect.client.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;

/**
 * Creates and calls the serializers and interceptors of a producer that writes to the outbox. It
 * treats them in the same way as Kafka's own producer does.
 */
public final class ProducerPlugins<K, V> implements AutoCloseable {
  private static final Logger LOG = System.getLogger(ProducerPlugins.class.getName());

  private static final String KEY = "key.serializer";
  private static final String VALUE = "value.serializer";
  private static final String INTERCEPTORS = "interceptor.classes";

  private static final ConfigDef DEFINITION =
      new ConfigDef()
          .define(KEY, ConfigDef.Type.CLASS, null, Importance.HIGH, "")
          .define(VALUE, ConfigDef.Type.CLASS, null, Importance.HIGH, "")
          .define(INTERCEPTORS, ConfigDef.Type.LIST, List.of(), Importance.LOW, "");

  /**
   * Whether {@code ProducerInterceptor.onAcknowledgement} has the overload that takes the record's
   * headers. Kafka 4.1 added that overload.
   */
  private static final boolean ACKNOWLEDGES_WITH_HEADERS =
      Arrays.stream(ProducerInterceptor.class.getMethods())
          .anyMatch(method -> method.getParameterCount() == 3);

  private final Serializer<K> keys;
  private final Serializer<V> values;
  private final List<ProducerInterceptor<K, V>> interceptors = new ArrayList<>();

  /**
   * Creates the interceptors from the producer's settings. If {@code keys} or {@code values} is
   * null, that serializer is created from the settings too.
   */
  @SuppressWarnings("unchecked")
  public ProducerPlugins(
      Map<String, ?> settings, @Nullable Serializer<K> keys, @Nullable Serializer<V> values) {
    requireSupported(settings);
    AbstractConfig config = new AbstractConfig(DEFINITION, settings, false);
    this.keys = keys == null ? serializer(config, KEY) : keys;
    this.values = values == null ? serializer(config, VALUE) : values;
    for (Object interceptor :
        config.getConfiguredInstances(INTERCEPTORS, ProducerInterceptor.class)) {
      interceptors.add((ProducerInterceptor<K, V>) interceptor);
    }
  }

  /** Throws {@link InvalidInputException} for a setting that a relay would not honour. */
  public static void requireSupported(Map<String, ?> settings) {
    String partitioner = Objects.toString(settings.get("partitioner.class"), "").strip();
    if (settings.get("transactional.id") != null) {
      throw new InvalidInputException(
          "The producer uses Kafka transactions, whose abort cannot take a record out of the outbox",
          "remove transactional.id or transaction-id-prefix, and send in a database transaction");
    } else if (!(partitioner.isEmpty()
            || partitioner.endsWith("producer.internals.DefaultPartitioner"))
        || String.valueOf(settings.get("partitioner.ignore.keys"))
            .strip()
            .equalsIgnoreCase("true")) {
      throw new InvalidInputException(
          "The producer has its own partitioning, which the relay cannot apply",
          "remove partitioner.class and partitioner.ignore.keys, and pass the partition with each record");
    }
  }

  @SuppressWarnings("unchecked")
  private static <T> Serializer<T> serializer(AbstractConfig config, String key) {
    Serializer<T> serializer = config.getConfiguredInstance(key, Serializer.class);
    if (serializer == null) {
      throw new InvalidInputException("The producer has no " + key, "set it, or pass a serializer");
    }
    serializer.configure(config.originals(), key.equals(KEY));
    return serializer;
  }

  /** Passes the record through the interceptors, and returns the result. */
  public ProducerRecord<K, V> intercept(ProducerRecord<K, V> record) {
    ProducerRecord<K, V> current = record;
    for (ProducerInterceptor<K, V> interceptor : interceptors) {
      try {
        current = interceptor.onSend(current);
      } catch (RuntimeException e) {
        warn(interceptor, e);
      }
    }
    return current;
  }

  /** Serializes the key. The serializer may add headers to the record. */
  public byte @Nullable [] key(ProducerRecord<K, V> record) {
    return serialize(keys, KEY, record, record.key());
  }

  /** Serializes the value. The serializer may add headers to the record. */
  public byte @Nullable [] value(ProducerRecord<K, V> record) {
    return serialize(values, VALUE, record, record.value());
  }

  private static <T> byte @Nullable [] serialize(
      Serializer<T> serializer, String setting, ProducerRecord<?, ?> record, T data) {
    try {
      return serializer.serialize(record.topic(), record.headers(), data);
    } catch (ClassCastException e) {
      throw new SerializationException(
          "The %s %s does not accept %s. [Hint: send the type that it expects, or set another serializer]"
              .formatted(
                  setting,
                  serializer.getClass().getName(),
                  data == null ? "null" : data.getClass().getName()),
          e);
    }
  }

  /** Reports the success or failure of a send to the interceptors. */
  public void acknowledge(RecordMetadata metadata, @Nullable Exception error, Headers headers) {
    for (ProducerInterceptor<K, V> interceptor : interceptors) {
      try {
        if (ACKNOWLEDGES_WITH_HEADERS) {
          interceptor.onAcknowledgement(metadata, error, headers);
        } else {
          interceptor.onAcknowledgement(metadata, error);
        }
      } catch (RuntimeException e) {
        warn(interceptor, e);
      }
    }
  }

  /**
   * Logs a plugin's failure that the caller ignores, as Kafka's own producer would. The log entry
   * omits the exception's message, because that message may quote the record.
   */
  public static void warn(Object plugin, Exception failure) {
    LOG.log(
        Level.WARNING,
        "Ignoring a failure of " + plugin.getClass().getName(),
        new Redacted(failure, each -> each.getClass().getName()));
  }

  @Override
  public void close() {
    try (keys;
        values) {
      interceptors.forEach(ProducerInterceptor::close);
    }
  }
}
