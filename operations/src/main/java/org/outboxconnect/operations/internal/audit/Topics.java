package org.outboxconnect.operations.internal.audit;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.server.Kafka;

/**
 * Reads, for {@code outboxctl audit}, the committed records that a set of topics currently holds.
 * This class also notes where Kafka's retention or compaction may have removed records.
 */
final class Topics {

  private static final long NO_RECORD_YET = Long.MAX_VALUE;
  private static final Map<String, Object> SETTINGS =
      Map.of(
          "fetch.max.bytes", 8 << 20, "max.poll.records", 10_000, "receive.buffer.bytes", 1 << 20);

  private final Kafka kafka;
  private final Output output;
  private final Map<String, Integer> partitionCounts = new HashMap<>();
  private final Set<String> compacted = new HashSet<>();

  /**
   * The timestamp of the first remaining record, by partition. A partition has an entry only if
   * Kafka has deleted old records from it. The value is {@link #NO_RECORD_YET} until that record
   * has been read.
   */
  private final Map<TopicPartition, Long> deletedUntil = new HashMap<>();

  private final Map<TopicPartition, Long> next = new HashMap<>();
  private long records;

  Topics(Kafka kafka, Output output) {
    this.kafka = kafka;
    this.output = output;
  }

  /**
   * Passes the topics' records to the visitor, continuing where the previous call ended. A topic
   * that does not exist is treated as empty.
   */
  void readOn(Set<String> names, Kafka.Visitor visitor)
      throws ExecutionException, InterruptedException {
    try (Consumer<byte[], byte[]> consumer = kafka.consumer(SETTINGS)) {
      Set<TopicPartition> partitions = new HashSet<>();
      for (String name : names) {
        partitions.addAll(describe(consumer, name));
      }
      if (partitions.isEmpty()) {
        return;
      }
      // Read up to the high watermarks, which the admin client supplies. Consumer.endOffsets() is
      // not used, because its offsets would stop at the first open Kafka transaction, and the audit
      // would miss the committed records that follow that transaction.
      Map<TopicPartition, Long> ends = offsets(partitions, OffsetSpec.latest());
      Map<TopicPartition, Long> starts = offsets(partitions, OffsetSpec.earliest());
      starts.forEach(this::noteStart);
      starts.replaceAll((partition, start) -> Math.max(start, next.getOrDefault(partition, 0L)));
      consumer.assign(partitions);
      starts.forEach(consumer::seek);
      long total = sum(ends) - sum(starts);
      try (Progress progress = output.progress("Records", total)) {
        Kafka.readTo(
            consumer,
            ends,
            progress::advance,
            record -> {
              note(record);
              visitor.visit(record);
            });
      }
      partitions.forEach(partition -> next.put(partition, consumer.position(partition)));
    }
  }

  private void noteStart(TopicPartition partition, long start) {
    if (start > next.getOrDefault(partition, 0L)) {
      deletedUntil.put(partition, NO_RECORD_YET);
    }
  }

  private List<TopicPartition> describe(Consumer<byte[], byte[]> consumer, String name)
      throws ExecutionException, InterruptedException {
    List<TopicPartition> partitions;
    try {
      partitions = Kafka.partitions(consumer, name);
    } catch (InvalidTopicException illegalName) {
      return List.of();
    }
    if (!partitions.isEmpty()) {
      partitionCounts.put(name, partitions.size());
      if (kafka.setting(name, "cleanup.policy").contains("compact")) {
        compacted.add(name);
      }
    }
    return partitions;
  }

  private Map<TopicPartition, Long> offsets(Set<TopicPartition> partitions, OffsetSpec spec)
      throws ExecutionException, InterruptedException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    kafka
        .admin()
        .listOffsets(partitions.stream().collect(Collectors.toMap(Function.identity(), p -> spec)))
        .all()
        .get()
        .forEach((partition, info) -> offsets.put(partition, info.offset()));
    return offsets;
  }

  private static long sum(Map<TopicPartition, Long> offsets) {
    return offsets.values().stream().mapToLong(Long::longValue).sum();
  }

  private void note(ConsumerRecord<byte[], byte[]> record) {
    records++;
    if (!deletedUntil.isEmpty()) {
      deletedUntil.replace(
          new TopicPartition(record.topic(), record.partition()),
          NO_RECORD_YET,
          record.timestamp());
    }
  }

  long records() {
    return records;
  }

  /** Returns the topic's number of partitions, or 0 if the topic does not exist. */
  int partitionCount(String topic) {
    return partitionCounts.getOrDefault(topic, 0);
  }

  boolean isCompacted(String topic) {
    return compacted.contains(topic);
  }

  /**
   * Returns the time up to which Kafka may have deleted the partition's records. An event that was
   * created after this time cannot be among the deleted records.
   */
  long deletedUntil(String topic, int partition) {
    return deletedUntil.getOrDefault(new TopicPartition(topic, partition), Long.MIN_VALUE);
  }
}
