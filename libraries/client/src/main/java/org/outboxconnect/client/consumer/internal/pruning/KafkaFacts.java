package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Reads from Kafka the settings and offsets that decide whether old inbox rows can be pruned
 * safely. Not thread-safe.
 */
final class KafkaFacts {

  private static final String CHECK_INTERVAL = "log.retention.check.interval.ms";
  private static final Duration USUAL_CHECK_INTERVAL = Duration.ofMinutes(5);
  private static final String OFFSETS_RETENTION = "offsets.retention.minutes";

  private final Admin admin;
  private final Map<String, String> broker;

  KafkaFacts(Admin admin) {
    this.admin = admin;
    this.broker = brokerSettings();
  }

  /** Reads the settings that decide how long a topic keeps its records. */
  TopicSettings settings(String topic) {
    return TopicSettings.of(
        settings(ConfigResource.Type.TOPIC, topic),
        Optional.ofNullable(broker.get(CHECK_INTERVAL))
            .map(millis -> Duration.ofMillis(Long.parseLong(millis)))
            .orElse(USUAL_CHECK_INTERVAL));
  }

  /** {@code offsets.retention.minutes}; empty if the broker settings cannot be read. */
  Optional<String> offsetsRetention() {
    return Optional.ofNullable(broker.get(OFFSETS_RETENTION));
  }

  /**
   * A group's offsets in all partitions of a topic.
   *
   * @param youngFrom the timestamp from which a record is too recent to be affected by pruning. The
   *     result has the offset of the first such record in each partition
   */
  List<PartitionOffsets> partitions(String group, String topic, Instant youngFrom) {
    List<TopicPartition> partitions =
        of(topic, answer(admin.describeTopics(List.of(topic)).allTopicNames()))
            .partitions()
            .stream()
            .map(partition -> new TopicPartition(topic, partition.partition()))
            .toList();
    Map<TopicPartition, Long> starts = offsets(partitions, OffsetSpec.earliest());
    Map<TopicPartition, Long> young =
        offsets(partitions, OffsetSpec.forTimestamp(youngFrom.toEpochMilli()));
    Map<TopicPartition, Long> committed = committed(group);
    // Read the end offsets last, so that no committed offset that was read above is beyond them.
    Map<TopicPartition, Long> ends = offsets(partitions, OffsetSpec.latest());
    return partitions.stream()
        .map(partition ->
            new PartitionOffsets(
                partition.partition(),
                of(partition, starts),
                of(partition, ends),
                optional(committed.getOrDefault(partition, -1L)),
                optional(of(partition, young))))
        .toList();
  }

  private static OptionalLong optional(long offset) {
    return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
  }

  private Map<TopicPartition, Long> offsets(List<TopicPartition> partitions, OffsetSpec spec) {
    Map<TopicPartition, OffsetSpec> question =
        partitions.stream().collect(Collectors.toMap(Function.identity(), partition -> spec));
    Map<TopicPartition, ListOffsetsResultInfo> found = answer(admin.listOffsets(question).all());
    return found.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().offset()));
  }

  private Map<TopicPartition, Long> committed(String group) {
    Map<TopicPartition, OffsetAndMetadata> found;
    try {
      found = answer(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    } catch (GroupIdNotFoundException unknown) {
      return new HashMap<>();
    }
    Map<TopicPartition, Long> committed = new HashMap<>();
    found.forEach((partition, offset) -> {
      // The offset is null if the group has committed nothing for the partition.
      if (offset != null) {
        committed.put(partition, offset.offset());
      }
    });
    return committed;
  }

  /**
   * Returns the settings of any one broker, or an empty map if the request for them fails. Some
   * providers of managed Kafka deny that request.
   */
  private Map<String, String> brokerSettings() {
    String any = answer(admin.describeCluster().nodes()).iterator().next().idString();
    try {
      return settings(ConfigResource.Type.BROKER, any);
    } catch (KafkaException notAuthorized) {
      return Map.of();
    }
  }

  private Map<String, String> settings(ConfigResource.Type type, String name) {
    ConfigResource resource = new ConfigResource(type, name);
    Config config = of(resource, answer(admin.describeConfigs(List.of(resource)).all()));
    return config.entries().stream()
        .filter(
            entry -> entry.value() != null) // Kafka returns null as the value of a secret setting.
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  private static <K, V> V of(K asked, Map<K, V> answers) {
    V answer = answers.get(asked);
    if (answer == null) {
      throw new KafkaException("No response for " + asked);
    }
    return answer;
  }

  private static <T> T answer(KafkaFuture<T> future) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof KafkaException refused
          ? refused
          : new KafkaException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptException(e);
    }
  }
}
