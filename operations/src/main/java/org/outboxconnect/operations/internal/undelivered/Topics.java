package org.outboxconnect.operations.internal.undelivered;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.server.Kafka;

/** Reads the quarantine and dead-letter topics. */
final class Topics {

  private Topics() {}

  /**
   * Reads the topic up to its current end, and passes each record to the action.
   *
   * @return false if the topic does not exist
   */
  static boolean read(Kafka kafka, String topic, Kafka.Visitor action) {
    try (var consumer = kafka.consumer(Map.of())) {
      List<TopicPartition> partitions = Kafka.partitions(consumer, topic);
      consumer.assign(partitions);
      Kafka.readTo(consumer, consumer.endOffsets(partitions), offsets -> {}, action);
      return !partitions.isEmpty();
    }
  }

  static @Nullable String text(byte @Nullable [] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }

  /** The last value of each header. Null values are left out. */
  static Map<String, String> headers(ConsumerRecord<?, ?> record) {
    Map<String, String> headers = new LinkedHashMap<>();
    for (Header header : record.headers()) {
      if (header.value() != null) {
        headers.put(header.key(), new String(header.value(), UTF_8));
      }
    }
    return headers;
  }
}
