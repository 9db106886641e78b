package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.client.OutboxEvent;

/** What has arrived in the topic of a new aggregate type. */
final class Received implements AutoCloseable {

  final String type = "type-" + UUID.randomUUID();

  /** The values of the header outboxReplayFollowUps that have been polled. */
  final List<String> followUps = new ArrayList<>();

  private final Map<String, List<UUID>> firstDeliveries = new HashMap<>();
  private final Set<UUID> seen = new HashSet<>();
  private final List<UUID> all = new ArrayList<>();
  private final KafkaConsumer<String, String> consumer =
      new KafkaConsumer<>(
          Map.of(
              "bootstrap.servers",
              TestStore.broker().bootstrapServers(),
              "auto.offset.reset",
              "earliest"),
          new StringDeserializer(),
          new StringDeserializer());

  Received() {
    TestStore.broker().createTopic(type + ".events", 1);
    consumer.assign(List.of(new TopicPartition(type + ".events", 0)));
  }

  OutboxEvent event(String aggregateId) {
    return OutboxEvent.of(type, aggregateId, "Changed", "{}");
  }

  static Map<String, List<UUID>> idsOf(List<OutboxEvent> events) {
    return events.stream()
        .collect(
            Collectors.groupingBy(
                OutboxEvent::aggregateId,
                Collectors.mapping(OutboxEvent::id, Collectors.toList())));
  }

  /** Waits for this many distinct events in all, and returns each aggregate's in order. */
  Map<String, List<UUID>> await(int count) {
    long end = System.nanoTime() + TestStore.PATIENCE.toNanos();
    while (seen.size() < count) {
      assertThat(end - System.nanoTime())
          .as("time for %d events, of which %d came", count, seen.size())
          .isPositive();
      poll();
    }
    return firstDeliveries;
  }

  /** Everything up to the end of the topic, with duplicates. */
  List<UUID> all() {
    TopicPartition partition = consumer.assignment().iterator().next();
    long end = consumer.endOffsets(List.of(partition)).get(partition);
    while (consumer.position(partition) < end) {
      poll();
    }
    return all;
  }

  private void poll() {
    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
      UUID id =
          UUID.fromString(
              new String(record.headers().lastHeader("id").value(), StandardCharsets.UTF_8));
      all.add(id);
      record
          .headers()
          .headers("outboxReplayFollowUps")
          .forEach(header -> followUps.add(new String(header.value(), StandardCharsets.UTF_8)));
      if (seen.add(id)) {
        firstDeliveries.computeIfAbsent(record.key(), key -> new ArrayList<>()).add(id);
      }
    }
  }

  @Override
  public void close() {
    consumer.close();
  }
}
