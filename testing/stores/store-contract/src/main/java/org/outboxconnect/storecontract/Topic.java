package org.outboxconnect.storecontract;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.storecontract.internal.Waiting.await;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The topic of one test, and everything that has arrived on it. */
final class Topic implements AutoCloseable {

  private static final String LIMIT = "max.message.bytes";

  private final String name;
  private final Admin admin;
  private final KafkaConsumer<String, byte[]> consumer;
  private final List<ConsumerRecord<String, byte[]>> records = new ArrayList<>();

  Topic(String bootstrapServers, String name) throws ExecutionException, InterruptedException {
    this.name = name;
    admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers));
    admin.createTopics(List.of(new NewTopic(name, Optional.of(2), Optional.empty()))).all().get();
    await("the topic", () -> admin.listTopics().names().get().contains(name));
    consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrapServers,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50),
            new StringDeserializer(),
            new ByteArrayDeserializer());
    consumer.assign(List.of(new TopicPartition(name, 0), new TopicPartition(name, 1)));
  }

  /** Returns once the broker reports the new limit. */
  void limitTo(int bytes) throws ExecutionException, InterruptedException {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
    ConfigEntry limit = new ConfigEntry(LIMIT, Integer.toString(bytes));
    admin
        .incrementalAlterConfigs(
            Map.of(topic, List.of(new AlterConfigOp(limit, AlterConfigOp.OpType.SET))))
        .all()
        .get();
    await(
        "the topic's new limit",
        () ->
            admin.describeConfigs(List.of(topic)).all().get().values().stream()
                .allMatch(config -> config.get(LIMIT).value().equals(limit.value())));
  }

  /** All records up to the topic's current end. */
  List<ConsumerRecord<String, byte[]>> read() {
    Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
    while (ends.entrySet().stream()
        .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
      consumer.poll(Duration.ofMillis(100)).forEach(records::add);
    }
    return records;
  }

  /** The event IDs of an aggregate's records, with duplicates. */
  List<UUID> ids(String aggregateId) {
    return read().stream()
        .filter(record -> record.key().equals(aggregateId))
        .map(Topic::idOf)
        .toList();
  }

  static UUID idOf(ConsumerRecord<String, byte[]> record) {
    return UUID.fromString(requireNonNull(headersOf(record).get("eventId"), "eventId"));
  }

  /** Fails if a name occurs twice. */
  static Map<String, String> headersOf(ConsumerRecord<String, byte[]> record) {
    return Stream.of(record.headers().toArray())
        .collect(
            Collectors.toMap(
                Header::key, header -> new String(header.value(), StandardCharsets.UTF_8)));
  }

  @Override
  public void close() {
    consumer.close();
    admin.close();
  }
}
