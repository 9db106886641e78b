package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.polling.InvalidPositions.Deleted;
import org.outboxconnect.client.consumer.internal.polling.InvalidPositions.OutOfRange;
import org.outboxconnect.client.consumer.internal.polling.InvalidPositions.Problem;
import org.outboxconnect.client.consumer.internal.polling.InvalidPositions.Truncated;
import org.outboxconnect.client.internal.TestResets;

/**
 * Decides where a partition continues after the database or Kafka has lost data. The poll loop
 * calls this class only between two batches. Not thread-safe.
 */
final class Rewinds {

  private static final Logger LOG = System.getLogger(Rewinds.class.getName());
  private static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(10);
  private static final Duration ERROR_INTERVAL = Duration.ofMinutes(1);

  private final Settings settings;
  private final PartitionReader reader;
  private final Offsets offsets;
  private final InvalidPositions invalid;
  private final TopicIdentities identities;
  private final Worker worker;

  Rewinds(
      Settings settings,
      PartitionReader reader,
      Offsets offsets,
      InvalidPositions invalid,
      TopicIdentities identities,
      Worker worker) {
    this.settings = settings;
    this.reader = reader;
    this.offsets = offsets;
    this.invalid = invalid;
    this.identities = identities;
    this.worker = worker;
  }

  /**
   * Seeks back after the database has lost committed transactions, for example in a restore, so
   * that the records of those transactions are applied again. The partition is read again from its
   * offset in the table {@code inbox_progress}, or from the beginning if that table has no row for
   * the partition.
   */
  void afterRestore(TopicPartition partition, OptionalLong finishedTo) {
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] reads {1} again from {2}, because its database has lost committed"
            + " transactions (restore or failover). Records that Kafka has deleted since are lost{3}",
        settings.name(),
        partition,
        finishedTo.isPresent() ? "offset " + finishedTo.getAsLong() : "the beginning",
        finishedTo.isPresent()
            ? ""
            : ". [Hint: inbox_progress has no row for it. %s]"
                .formatted(TestResets.AFTER_TRUNCATE));
    worker.forget(Set.of(partition));
    offsets.cursor(partition).ifPresent(cursor -> cursor.restore(finishedTo.orElse(0)));
    reader.seek(partition, finishedTo.orElse(0));
  }

  /** Reads the partitions of recreated topics from the beginning. */
  void afterRecreation(Set<TopicPartition> partitions) {
    worker.forget(partitions);
    reader.seekToBeginning(partitions);
  }

  /**
   * Returns the ends of the truncated partitions that are ready for {@link #afterTruncation}. A
   * partition is ready once the worker has finished the records that it has taken. Kafka may no
   * longer have those records, and they precede the new records of their keys.
   */
  Map<TopicPartition, Long> truncated() {
    Map<TopicPartition, Long> ends = new HashMap<>();
    invalid
        .problems()
        .forEach((partition, problem) -> {
          if (problem instanceof Truncated truncated
              && offsets.cursor(partition).filter(Cursor::isSettled).isPresent()) {
            ends.put(partition, truncated.end());
          }
        });
    return ends;
  }

  /** Seeks back to the offset from which a truncated log has other records. */
  void afterTruncation(TopicPartition partition, long end) {
    Cursor cursor = offsets.cursor(partition).orElseThrow();
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] reads {1} again from offset {2}, because Kafka has truncated its log"
            + " there, as after an unclean leader election. Records that it had not read before"
            + " the truncation are lost",
        settings.name(),
        partition,
        Long.toString(end));
    worker.forget(Set.of(partition));
    cursor.truncate(end);
    reader.seek(partition, cursor.finishedTo());
  }

  /** Finds out why positions are out of range, and logs the partitions that have to wait. */
  void checkRanges() {
    Map<TopicPartition, OutOfRange> due = new HashMap<>();
    for (Map.Entry<TopicPartition, Problem> entry : invalid.problems().entrySet()) {
      if (entry.getValue() instanceof OutOfRange problem && isDue(problem.dueAt())) {
        due.put(entry.getKey(), problem);
      } else if (entry.getValue() instanceof Deleted problem && isDue(problem.dueAt())) {
        hold(entry.getKey(), problem.unread());
      }
    }
    Map<TopicPartition, Long> starts = identities.logStarts(due.keySet());
    due.forEach((partition, problem) -> resolve(partition, problem, starts));
  }

  private void resolve(
      TopicPartition partition, OutOfRange problem, Map<TopicPartition, Long> starts) {
    Cursor cursor = offsets.cursor(partition).orElse(null);
    Long start = starts.get(partition);
    if (cursor == null) {
      // The report concerns a partition that has been revoked since.
      invalid.forget(Set.of(partition));
    } else if (start == null) {
      postpone(partition, problem);
    } else if (problem.position() >= start) {
      resetBeyondEnd(partition, problem, cursor);
    } else if (cursor.finishedBeforeRestore() >= start) {
      // The consumer had finished the deleted records, and afterRestore has warned of their loss.
      reader.seek(partition, start);
    } else {
      long first = Math.max(problem.position(), cursor.finishedBeforeRestore());
      hold(partition, new Range(first, start));
    }
  }

  /** Applies {@code auto.offset.reset}, because Kafka cannot tell where its log has diverged. */
  private void resetBeyondEnd(TopicPartition partition, OutOfRange problem, Cursor cursor) {
    if (!cursor.isSettled()) {
      postpone(partition, problem);
      return;
    }
    try {
      reader.reset(partition, problem.report());
    } catch (RetriableException e) {
      LOG.log(Level.INFO, "Cannot reset {0}, retrying: {1}", partition, Failures.describe(e));
      postpone(partition, problem);
      return;
    }
    worker.forget(Set.of(partition));
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] continues {1} where auto.offset.reset={2} says, because the log does"
            + " not contain its offset {3}",
        settings.name(),
        partition,
        settings.kafka().offsetReset(),
        Long.toString(problem.position()));
  }

  private void postpone(TopicPartition partition, OutOfRange problem) {
    invalid.replace(
        partition, new OutOfRange(problem.position(), problem.report(), after(LOOKUP_INTERVAL)));
  }

  /** Keeps the partition paused until an operator has moved the group's offset. */
  private void hold(TopicPartition partition, Range unread) {
    LOG.log(
        Level.ERROR,
        ("Inbox consumer [%s] does not read %s, because Kafka has deleted the unread offsets %d to"
                + " %d. The other partitions continue. [Hint: stop the group's consumers, accept the"
                + " loss with kafka-consumer-groups --bootstrap-server %s --group %s --topic %s:%d"
                + " --reset-offsets --to-earliest --execute, and start them again. If the outbox"
                + " still has the missing events, publish them again with outboxctl replay]")
            .formatted(
                settings.name(),
                partition,
                unread.first(),
                unread.end() - 1,
                settings.kafka().bootstrapServers(),
                settings.kafka().groupId(),
                partition.topic(),
                partition.partition()));
    invalid.replace(partition, new Deleted(unread, after(ERROR_INTERVAL)));
  }

  private static long after(Duration interval) {
    return System.nanoTime() + interval.toNanos();
  }

  private static boolean isDue(long dueAt) {
    return System.nanoTime() - dueAt >= 0;
  }
}
