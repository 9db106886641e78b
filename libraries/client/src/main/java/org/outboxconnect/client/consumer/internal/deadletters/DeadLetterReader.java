package org.outboxconnect.client.consumer.internal.deadletters;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Reads the dead-letter topic without a consumer group, up to the end offsets that it had when the
 * reading began.
 */
public final class DeadLetterReader {

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Pattern INT_DIGITS = Pattern.compile("\\d{1,9}");
  private static final Pattern LONG_DIGITS = Pattern.compile("\\d{1,18}");

  private DeadLetterReader() {}

  /**
   * Calls the action for each of this consumer's dead letters. Each record is given the topic,
   * partition and offset that it had before it was dead-lettered.
   */
  public static void read(Settings settings, Consumer<Received> action) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            settings.kafka().reader(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      read(settings, consumer, action);
    } catch (KafkaException e) {
      throw new InboxConsumerException(
          "Cannot read dead-letter topic [%s]: %s"
              .formatted(settings.deadLetterTopic(), Failures.describe(e)),
          e);
    }
  }

  private static void read(
      Settings settings, KafkaConsumer<byte[], byte[]> consumer, Consumer<Received> action) {
    String topic = settings.deadLetterTopic();
    List<TopicPartition> partitions =
        consumer.partitionsFor(topic).stream()
            .map(info -> new TopicPartition(topic, info.partition()))
            .toList();
    if (partitions.isEmpty()) {
      throw new InboxConsumerException(
          "Dead-letter topic [%s] does not exist. [Hint: name it with deadLetterTopic(…)]"
              .formatted(topic),
          null);
    }
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(partitions));
    while (ends.entrySet().stream()
        .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      // After an empty poll, ask for the end offsets again, and keep the lower values. If the topic
      // has been recreated meanwhile, the reader would never reach the old end offsets.
      if (records.isEmpty()) {
        consumer.endOffsets(partitions).forEach((each, end) -> ends.merge(each, end, Math::min));
      }
      for (ConsumerRecord<byte[], byte[]> record : records) {
        original(settings.name(), record).map(raw -> decode(settings, raw)).ifPresent(action);
      }
    }
  }

  private static Received decode(Settings settings, ConsumerRecord<byte[], byte[]> raw) {
    Received record = settings.reader().read(raw);
    return record instanceof Received.WithMessage readable
            && DeadLetterReason.REUSED_ID.name().equalsIgnoreCase(header(raw, "reason"))
        ? readable.identifiedByKeyAndType()
        : record;
  }

  /**
   * Returns a copy of the dead letter with the topic, partition and offset that it had in its
   * source topic. The result is empty if this consumer did not write the dead letter.
   */
  private static Optional<ConsumerRecord<byte[], byte[]>> original(
      String consumer, ConsumerRecord<byte[], byte[]> dead) {
    String topic = header(dead, "topic");
    String partition = header(dead, "partition");
    String offset = header(dead, "offset");
    if (topic.isEmpty()
        || !INT_DIGITS.matcher(partition).matches()
        || !LONG_DIGITS.matcher(offset).matches()
        || !consumer.equals(header(dead, "consumer"))) {
      return Optional.empty();
    }
    return Optional.of(
        new ConsumerRecord<>(
            topic,
            Integer.parseInt(partition),
            Long.parseLong(offset),
            header(dead, "timestamp").matches("-?\\d{1,18}")
                ? Long.parseLong(header(dead, "timestamp"))
                : dead.timestamp(),
            TimestampType.CREATE_TIME,
            ConsumerRecord.NULL_SIZE,
            ConsumerRecord.NULL_SIZE,
            dead.key(),
            dead.value(),
            dead.headers(),
            Optional.empty()));
  }

  private static String header(ConsumerRecord<?, ?> dead, String name) {
    Header header = dead.headers().lastHeader(DeadLetterTopic.PREFIX + name);
    return header == null || header.value() == null ? "" : new String(header.value(), UTF_8);
  }
}
