package org.outboxconnect.spring.internal.idempotent;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.springframework.kafka.support.KafkaHeaders;

/**
 * The position and the timestamp that a record had in its original topic, before any move to a
 * retry topic.
 */
record Origin(String topic, int partition, long offset, long timestamp) {
  static Origin of(ConsumerRecord<?, ?> record) {
    return new Origin(record.topic(), record.partition(), record.offset(), record.timestamp());
  }

  /** Reads the origin from the headers that a record gets when it moves to a retry topic. */
  static Origin ofRetry(ConsumerRecord<?, ?> record) {
    return new Origin(
        header(record, KafkaHeaders.ORIGINAL_TOPIC)
            .map(name -> new String(name, UTF_8))
            .orElse(record.topic()),
        (int) number(record, KafkaHeaders.ORIGINAL_PARTITION, record.partition()),
        number(record, KafkaHeaders.ORIGINAL_OFFSET, record.offset()),
        number(record, KafkaHeaders.ORIGINAL_TIMESTAMP, record.timestamp()));
  }

  private static long number(ConsumerRecord<?, ?> record, String name, long fallback) {
    return header(record, name).map(bytes -> new BigInteger(bytes).longValue()).orElse(fallback);
  }

  private static Optional<byte[]> header(ConsumerRecord<?, ?> record, String name) {
    return Optional.ofNullable(record.headers().lastHeader(name))
        .map(Header::value)
        .filter(value -> value.length > 0);
  }
}
