package org.outboxconnect.spring.consuming;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.test.CommittedEvent;

/** Writes records in the relay's format to the shared broker, and reads topics. */
final class Topics implements AutoCloseable {

  private final Map<String, Object> kafka =
      Map.of("bootstrap.servers", Servers.broker().bootstrapServers());
  private final KafkaProducer<String, byte[]> producer =
      new KafkaProducer<>(kafka, new StringSerializer(), new ByteArraySerializer());

  Topics(String... names) {
    for (String name : names) {
      Servers.broker().createTopic(name, 1);
    }
  }

  static String payload(String orderId) {
    return "{\"orderId\": \"%s\", \"at\": \"2026-01-02T03:04:05Z\"}".formatted(orderId);
  }

  UUID send(String topic, String type, String orderId) throws Exception {
    UUID id = UUID.randomUUID();
    send(topic, id, type, orderId, payload(orderId), Map.of());
    return id;
  }

  void send(
      String topic, UUID id, String type, String key, String payload, Map<String, String> headers)
      throws Exception {
    var record = new ProducerRecord<>(topic, key, payload == null ? null : payload.getBytes(UTF_8));
    Map<String, String> all = new HashMap<>(headers);
    all.putAll(Map.of("id", id.toString(), "eventId", id.toString(), "eventType", type));
    all.forEach((name, value) -> record.headers().add(name, value.getBytes(UTF_8)));
    producer.send(record).get();
  }

  /** Sends an event as a relay would. */
  void send(CommittedEvent event) throws Exception {
    InboxMessage message = event.toMessage();
    var record = new ProducerRecord<>(message.topic(), message.key(), message.bytes());
    message.headers().forEach((name, value) -> record.headers().add(name, value.getBytes(UTF_8)));
    producer.send(record).get();
  }

  List<String> keys(String topic) {
    return read(topic, ConsumerRecord::key);
  }

  List<String> values(String topic) {
    return read(topic, ConsumerRecord::value);
  }

  /** The members of a group that have partitions. */
  long owners(String group) throws Exception {
    try (Admin admin = Admin.create(kafka)) {
      return admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().stream()
          .filter(member -> !member.assignment().topicPartitions().isEmpty())
          .count();
    }
  }

  private List<String> read(String topic, Function<ConsumerRecord<String, String>, String> part) {
    try (KafkaConsumer<String, String> reader =
        new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer())) {
      TopicPartition partition = new TopicPartition(topic, 0);
      reader.assign(List.of(partition));
      reader.seekToBeginning(List.of(partition));
      long end = reader.endOffsets(List.of(partition)).get(partition);
      List<String> parts = new ArrayList<>();
      while (reader.position(partition) < end) {
        reader.poll(Duration.ofMillis(100)).forEach(record -> parts.add(part.apply(record)));
      }
      return parts;
    }
  }

  void reset(String group, String topic) throws Exception {
    try (Admin admin = Admin.create(kafka)) {
      admin
          .alterConsumerGroupOffsets(
              group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
  }

  long committed(String group, String topic) throws Exception {
    try (Admin admin = Admin.create(kafka)) {
      var offset =
          admin
              .listConsumerGroupOffsets(group)
              .partitionsToOffsetAndMetadata()
              .get()
              .get(new TopicPartition(topic, 0));
      return offset == null ? 0 : offset.offset();
    }
  }

  @Override
  public void close() {
    producer.close();
  }
}
