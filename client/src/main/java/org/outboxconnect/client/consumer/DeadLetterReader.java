package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/** Reads the dead-letter topic, without a group, up to where it ended at the start. */
final class DeadLetterReader {

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Pattern INT_DIGITS = Pattern.compile("\\d{1,9}");
  private static final Pattern LONG_DIGITS = Pattern.compile("\\d{1,18}");

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;

  private DeadLetterReader(Settings settings, Consumer<byte[], byte[]> consumer) {
    this.settings = settings;
    this.consumer = consumer;
  }

  /** Hands over the records of this consumer, as they were in their topic. */
  static void read(Settings settings, java.util.function.Consumer<Received> taker) {
    try (Consumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            settings.kafka().reader(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      new DeadLetterReader(settings, consumer).read(taker);
    } catch (KafkaException e) {
      throw new InboxConsumerException(
          "Cannot read dead-letter topic [%s]: %s"
              .formatted(settings.deadLetterTopic(), Failures.describe(e)),
          e);
    }
  }

  private void read(java.util.function.Consumer<Received> taker) {
    List<TopicPartition> partitions = partitions();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(partitions));
    while (ends.entrySet().stream().anyMatch(this::isBefore)) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      if (records.isEmpty()) { // a topic that was recreated meanwhile never reaches the old end
        consumer.endOffsets(partitions).forEach((each, end) -> ends.merge(each, end, Math::min));
      }
      for (ConsumerRecord<byte[], byte[]> record : records) {
        original(record).map(settings.reader()::read).ifPresent(taker);
      }
    }
  }

  private boolean isBefore(Map.Entry<TopicPartition, Long> end) {
    return consumer.position(end.getKey()) < end.getValue();
  }

  private List<TopicPartition> partitions() {
    List<TopicPartition> partitions = new ArrayList<>();
    consumer
        .partitionsFor(settings.deadLetterTopic())
        .forEach(found -> partitions.add(new TopicPartition(found.topic(), found.partition())));
    if (partitions.isEmpty()) {
      throw new InboxConsumerException(
          "Dead-letter topic [%s] doesn't exist. [Hint: name it with deadLetterTopic(…)]"
              .formatted(settings.deadLetterTopic()),
          null);
    }
    return partitions;
  }

  /** The record that was set aside, at its own place; empty if somebody else has sent it. */
  private Optional<ConsumerRecord<byte[], byte[]>> original(ConsumerRecord<byte[], byte[]> dead) {
    String topic = header(dead, "topic");
    String partition = digits(header(dead, "partition"), INT_DIGITS);
    String offset = digits(header(dead, "offset"), LONG_DIGITS);
    if (topic == null
        || partition == null
        || offset == null
        || !settings.name().equals(header(dead, "consumer"))) {
      return Optional.empty();
    }
    return Optional.of(
        new ConsumerRecord<>(
            topic,
            Integer.parseInt(partition),
            Long.parseLong(offset),
            dead.timestamp(),
            TimestampType.CREATE_TIME,
            ConsumerRecord.NULL_SIZE,
            ConsumerRecord.NULL_SIZE,
            dead.key(),
            dead.value(),
            dead.headers(),
            Optional.empty()));
  }

  private static @Nullable String digits(@Nullable String text, Pattern digits) {
    return text != null && digits.matcher(text).matches() ? text : null;
  }

  private static @Nullable String header(ConsumerRecord<?, ?> dead, String name) {
    Header header = dead.headers().lastHeader(DeadLetterTopic.PREFIX + name);
    return header == null || header.value() == null ? null : new String(header.value(), UTF_8);
  }
}
