package org.outboxconnect.operations.internal.undelivered;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.server.Kafka;

/** Reads the quarantine and dead-letter topics. */
final class Topics {

  private static final Duration STALLED = Duration.ofSeconds(30);

  private Topics() {}

  /**
   * Reads the topic up to its current end, and passes each record to the action.
   *
   * @return false if the topic does not exist
   */
  static boolean read(Kafka kafka, String topic, Consumer<ConsumerRecord<byte[], byte[]>> action) {
    try (var consumer = kafka.consumer(Map.of())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream()
              .map(info -> new TopicPartition(topic, info.partition()))
              .toList();
      consumer.assign(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      long deadline = System.nanoTime() + STALLED.toNanos();
      while (ends.entrySet().stream()
          .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
          action.accept(record);
          deadline = System.nanoTime() + STALLED.toNanos();
        }
        if (System.nanoTime() - deadline > 0) {
          throw new TimeoutException("no records arrive from topic " + topic);
        }
      }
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
