package org.outboxconnect.spring.internal.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.springframework.beans.BeanUtils;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.serializer.SerializationUtils;
import org.springframework.util.ClassUtils;

/** Turns an inbox message back into the record that a listener container would have polled. */
public final class KafkaRecords {
  private final Deserializer<?> keys;
  private final Deserializer<?> values;

  /**
   * Creates a converter that uses the consumer factory's deserializers. If the factory has no
   * deserializer instance for keys or for values, this constructor instantiates the class that the
   * Kafka settings name.
   */
  public KafkaRecords(ConsumerFactory<?, ?> consumers, Map<String, Object> kafka) {
    keys = deserializer(consumers.getKeyDeserializer(), kafka, true);
    values = deserializer(consumers.getValueDeserializer(), kafka, false);
  }

  private static Deserializer<?> deserializer(
      @Nullable Deserializer<?> instance, Map<String, Object> kafka, boolean isKey) {
    Deserializer<?> deserializer = instance;
    if (deserializer == null) {
      Object setting =
          kafka.getOrDefault(
              isKey ? "key.deserializer" : "value.deserializer", StringDeserializer.class);
      Class<?> type =
          setting instanceof Class<?> given
              ? given
              : ClassUtils.resolveClassName(setting.toString().strip(), null);
      deserializer = BeanUtils.instantiateClass(type, Deserializer.class);
    }
    deserializer.configure(kafka, isKey);
    return deserializer;
  }

  /** Converts a message into a record, and throws if a deserializer fails. */
  public ConsumerRecord<Object, Object> of(InboxMessage message) {
    // Take the headers of a dummy record, which is the only public way to create empty headers.
    Headers headers = new ConsumerRecord<>(message.topic(), 0, 0, "", "").headers();
    message.headers().forEach((name, value) -> headers.add(name, value.getBytes(UTF_8)));
    Object key = read(keys, message, headers, message.keyBytes());
    Object value = read(values, message, headers, message.bytes());
    Optional<Instant> created = EventTime.of(message);
    ConsumerRecord<Object, Object> record =
        new ConsumerRecord<>(
            message.topic(),
            message.partition(),
            message.offset(),
            created.map(Instant::toEpochMilli).orElse(ConsumerRecord.NO_TIMESTAMP),
            created.isPresent() ? TimestampType.CREATE_TIME : TimestampType.NO_TIMESTAMP_TYPE,
            ConsumerRecord.NULL_SIZE,
            ConsumerRecord.NULL_SIZE,
            key,
            value,
            headers,
            Optional.empty());
    requireDeserialized(record, message);
    return record;
  }

  /**
   * Throws if an {@code ErrorHandlingDeserializer} has failed. That deserializer returns null
   * instead of throwing, and reports its failure in a header.
   */
  private static void requireDeserialized(ConsumerRecord<?, ?> record, InboxMessage message) {
    for (String header :
        List.of(
            KafkaUtils.KEY_DESERIALIZER_EXCEPTION_HEADER,
            KafkaUtils.VALUE_DESERIALIZER_EXCEPTION_HEADER)) {
      if (record.headers().lastHeader(header) != null) {
        throw new DeserializationFailure(
            "Cannot deserialize event [%s]".formatted(message.id()),
            SerializationUtils.getExceptionFromHeader(
                record, header, new LogAccessor(KafkaRecords.class)));
      }
    }
  }

  private static @Nullable Object read(
      Deserializer<?> deserializer,
      InboxMessage message,
      Headers headers,
      byte @Nullable [] bytes) {
    return bytes == null ? null : deserializer.deserialize(message.topic(), headers, bytes);
  }
}
