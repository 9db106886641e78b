package org.outboxconnect.operations.internal.find;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.server.Kafka;

/**
 * Reads the committed records of a period from some partitions, without keeping them.
 *
 * <p>Timestamps need not rise with the offsets: a producer's record keeps the time of its send, or
 * one that the application has chosen. The reader therefore starts {@link #MARGIN} offsets early,
 * and ends only when as many consecutive records lie after the period.
 */
final class PeriodReader {

  private static final int MARGIN = 100;

  private final Context context;
  private final Coverage coverage;

  PeriodReader(Context context, Coverage coverage) {
    this.context = context;
    this.coverage = coverage;
  }

  /**
   * Passes the records to the visitor, including some before and after the period. Removes the
   * topics that may not be read from {@code partitions}, says so, and starts again.
   */
  void read(
      Consumer<byte[], byte[]> consumer,
      List<TopicPartition> partitions,
      Period period,
      Kafka.Visitor visitor)
      throws ExecutionException, InterruptedException {
    while (!partitions.isEmpty()) {
      try {
        readAll(consumer, partitions, period, visitor);
        return;
      } catch (TopicAuthorizationException denied) {
        if (!partitions.removeIf(each -> denied.unauthorizedTopics().contains(each.topic()))) {
          throw denied;
        }
        denied.unauthorizedTopics().forEach(topic -> coverage.fail("Topic " + topic, denied));
      }
    }
  }

  private void readAll(
      Consumer<byte[], byte[]> consumer,
      List<TopicPartition> partitions,
      Period period,
      Kafka.Visitor visitor)
      throws ExecutionException, InterruptedException {
    consumer.unsubscribe();
    consumer.assign(partitions);
    Map<TopicPartition, Long> firsts = consumer.beginningOffsets(partitions);
    Map<TopicPartition, Long> stable = consumer.endOffsets(partitions);
    Map<TopicPartition, Long> starts = offsetsAt(consumer, period.start(), stable);
    starts.replaceAll((each, start) -> Math.max(requireNonNull(firsts.get(each)), start - MARGIN));
    starts.forEach(consumer::seek);
    long expected = sum(offsetsAt(consumer, period.end(), stable)) - sum(starts);

    Pass pass = new Pass(period, new HashMap<>(stable));
    try (Progress progress = context.output().progress("Records", expected)) {
      Kafka.readTo(
          consumer,
          pass.ends,
          offsets -> {},
          record -> {
            progress.advance(1);
            pass.note(record);
            visitor.visit(record);
          });
    }
    Map<String, List<Integer>> numbers = new TreeMap<>();
    for (TopicPartition each : partitions) {
      numbers.computeIfAbsent(each.topic(), topic -> new ArrayList<>()).add(each.partition());
    }
    numbers.values().forEach(list -> list.sort(null));
    coverage.reads.add(new Coverage.Read(period.since(), period.until(), numbers, pass.records));
    stable.keySet().removeIf(pass::hasLeftPeriod);
    noteOpenTransactions(consumer, stable);
  }

  /** Follows the reading of one period. */
  private static final class Pass {
    private final long until;
    private final Map<TopicPartition, Long> ends;
    private final Map<TopicPartition, Integer> consecutiveLater = new HashMap<>();
    private long records;

    Pass(Period period, Map<TopicPartition, Long> ends) {
      this.until = period.end().toEpochMilli();
      this.ends = ends;
    }

    /** Counts a record, and moves its partition's end to it once the period is over. */
    void note(ConsumerRecord<byte[], byte[]> record) {
      records++;
      TopicPartition partition = new TopicPartition(record.topic(), record.partition());
      if (hasLeftPeriod(partition)) {
        return;
      }
      if (record.timestamp() < until) {
        consecutiveLater.remove(partition);
      } else if (consecutiveLater.merge(partition, 1, Integer::sum) == MARGIN) {
        ends.put(partition, record.offset());
      }
    }

    boolean hasLeftPeriod(TopicPartition partition) {
      return consecutiveLater.getOrDefault(partition, 0) == MARGIN;
    }
  }

  /** Returns the first offset of each partition with this or a later time, or else its end. */
  private static Map<TopicPartition, Long> offsetsAt(
      Consumer<byte[], byte[]> consumer, Instant time, Map<TopicPartition, Long> ends) {
    Map<TopicPartition, Long> offsets = new HashMap<>(ends);
    firstRecords(consumer, ends.keySet(), time)
        .forEach((partition, first) -> offsets.put(partition, first.offset()));
    return offsets;
  }

  private static Map<TopicPartition, OffsetAndTimestamp> firstRecords(
      Consumer<byte[], byte[]> consumer, Collection<TopicPartition> partitions, Instant time) {
    Map<TopicPartition, OffsetAndTimestamp> found =
        new HashMap<>(
            consumer.offsetsForTimes(
                partitions.stream()
                    .collect(Collectors.toMap(Function.identity(), each -> time.toEpochMilli()))));
    found.values().removeIf(Objects::isNull);
    return found;
  }

  private static long sum(Map<TopicPartition, Long> offsets) {
    return offsets.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Notes the partitions whose committed records end where an open transaction begins. */
  private void noteOpenTransactions(
      Consumer<byte[], byte[]> consumer, Map<TopicPartition, Long> reached)
      throws ExecutionException, InterruptedException {
    var written =
        context
            .kafka()
            .admin()
            .listOffsets(
                reached.keySet().stream()
                    .collect(Collectors.toMap(Function.identity(), each -> OffsetSpec.latest())))
            .all()
            .get();
    // Ask for the stable offsets last, so that a record that has just arrived is not mistaken for
    // one.
    consumer
        .endOffsets(reached.keySet())
        .forEach((partition, stable) -> {
          if (stable < requireNonNull(written.get(partition)).offset()) {
            coverage.omit(
                "An open Kafka transaction hides the records of topic %s, partition %d, from offset %d."
                    .formatted(partition.topic(), partition.partition(), stable));
          }
        });
  }

  /** Notes the topics from which Kafka may have removed records of a period. */
  void noteRemovedRecords(
      Consumer<byte[], byte[]> consumer, List<TopicPartition> partitions, Period period) {
    Map<TopicPartition, Long> firsts = new HashMap<>(consumer.beginningOffsets(partitions));
    firsts.values().removeIf(offset -> offset == 0);
    Map<TopicPartition, OffsetAndTimestamp> oldest =
        firstRecords(consumer, firsts.keySet(), Instant.EPOCH);
    Map<String, Instant> deletedUntil = new TreeMap<>();
    for (TopicPartition partition : firsts.keySet()) {
      OffsetAndTimestamp first = oldest.get(partition);
      Instant until =
          first == null
              ? context.terminal().clock().instant()
              : Instant.ofEpochMilli(first.timestamp());
      if (!until.isBefore(period.start())) {
        deletedUntil.merge(partition.topic(), until, (a, b) -> a.isAfter(b) ? a : b);
      }
    }
    coverage.lacksDeletedRecords |= !deletedUntil.isEmpty();
    deletedUntil.forEach((topic, until) ->
        coverage.omit(
            "Records of topic %s from before %s have expired or were deleted."
                .formatted(topic, Period.text(until))));
    partitions.stream().map(TopicPartition::topic).distinct().forEach(this::noteCompaction);
  }

  private void noteCompaction(String topic) {
    try {
      if (context.kafka().setting(topic, "cleanup.policy").contains("compact")) {
        coverage.omit(
            "Topic %s is compacted, so Kafka may have removed all but the last record of each key."
                .formatted(topic));
      }
    } catch (ExecutionException | InterruptedException unread) {
      coverage.omit(
          "Whether topic %s is compacted is unknown. [Hint: grant DescribeConfigs on it]"
              .formatted(topic));
    }
  }
}
