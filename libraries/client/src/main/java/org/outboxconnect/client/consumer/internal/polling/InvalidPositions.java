package org.outboxconnect.client.consumer.internal.polling;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;

/**
 * Lists the partitions whose position Kafka has rejected. Such a partition stays paused until the
 * consumer seeks in it; {@link Rewinds} decides whether and where. Any thread may call {@link
 * #waiting}.
 */
final class InvalidPositions {

  /** Why a position is invalid. */
  sealed interface Problem {}

  /** The log has lost its records from {@code end} on, and may have others at their offsets. */
  record Truncated(long end) implements Problem {}

  /**
   * The position is not in the log, and the reason is not known yet.
   *
   * @param dueAt the value of {@link System#nanoTime} at which to ask where the log starts
   */
  record OutOfRange(long position, OffsetOutOfRangeException report, long dueAt)
      implements Problem {}

  /**
   * Kafka has deleted records that the consumer has not finished.
   *
   * @param dueAt the value of {@link System#nanoTime} at which to log the error again
   */
  record Deleted(Range unread, long dueAt) implements Problem {}

  private final Map<TopicPartition, Problem> problems = new ConcurrentHashMap<>();
  private final TopicIdentities identities;

  InvalidPositions(TopicIdentities identities) {
    this.identities = identities;
  }

  /** Notes the partitions of Kafka's report. */
  void note(OffsetOutOfRangeException report) {
    Map<TopicPartition, OffsetAndMetadata> ends =
        report instanceof LogTruncationException truncation
            ? truncation.divergentOffsets()
            : Map.of();
    report
        .offsetOutOfRangePartitions()
        .forEach((partition, position) -> {
          OffsetAndMetadata end = ends.get(partition);
          problems.putIfAbsent(
              partition,
              end == null
                  ? new OutOfRange(position, report, System.nanoTime())
                  : new Truncated(end.offset()));
        });
    // A recreated topic causes the same reports, so check the topics' IDs before anything else.
    identities.expire();
  }

  void replace(TopicPartition partition, Problem problem) {
    problems.put(partition, problem);
  }

  boolean contains(TopicPartition partition) {
    return problems.containsKey(partition);
  }

  /** A copy of the current problems. */
  Map<TopicPartition, Problem> problems() {
    return Map.copyOf(problems);
  }

  /** The names of the partitions that wait because Kafka has deleted unread records. */
  Set<String> waiting() {
    return problems.entrySet().stream()
        .filter(entry -> entry.getValue() instanceof Deleted)
        .map(entry -> entry.getKey().toString())
        .collect(Collectors.toSet());
  }

  void forget(Collection<TopicPartition> partitions) {
    partitions.forEach(problems::remove);
  }
}
