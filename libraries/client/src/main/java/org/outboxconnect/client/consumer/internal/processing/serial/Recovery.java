package org.outboxconnect.client.consumer.internal.processing.serial;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable.Progress;

/**
 * Tells {@link BatchProcessor} how to process a batch whose records an earlier process has left in
 * flight. The in-flight mark in {@code inbox_progress} is narrowed with each crash:
 *
 * <ol>
 *   <li>A batch normally marks its whole poll. After a crash with such a mark, the records are
 *       processed as usual, but each transaction first marks only its own records.
 *   <li>After a crash with such a <em>narrow</em> mark, the marked records are <em>suspects</em>.
 *       Each runs alone, and its attempt is counted first, so a further crash counts against it.
 * </ol>
 *
 * <p>A record that waits for its next attempt also has a narrow mark, so that the partition's next
 * owner continues to count its attempts.
 */
final class Recovery {

  static final Recovery NONE = new Recovery(List.of(), List.of(), Set.of());

  private final Map<TopicPartition, Progress> interrupted = new HashMap<>();

  /** The first record in flight of each interrupted partition. */
  private final Map<TopicPartition, Received> firsts = new HashMap<>();

  /**
   * Finds the marks of earlier processes.
   *
   * @param retried the partitions whose mark this process has kept for a retry
   */
  Recovery(List<Progress> previous, List<Received> records, Set<TopicPartition> retried) {
    for (Progress row : previous) {
      if (row.interrupted() && !retried.contains(row.partition())) {
        interrupted.put(row.partition(), row);
      }
    }
    if (isNeeded()) {
      records.stream()
          .filter(record -> interrupted.containsKey(record.partition()) && !wasFinished(record))
          .forEach(record -> firsts.putIfAbsent(record.partition(), record));
    }
  }

  boolean isNeeded() {
    return !interrupted.isEmpty();
  }

  /** Whether the record has a narrow mark, or was the only record that a poll had marked. */
  boolean isSuspect(Received record) {
    Progress row = interrupted.get(record.partition());
    return row != null
        && !wasFinished(record)
        && record.raw().offset() < row.unfinished().end()
        && (isNarrow(row) || row.isOnly(record));
  }

  /** Only the mark of a whole poll has the fingerprint of its first record. */
  private static boolean isNarrow(Progress row) {
    UUID run = row.run();
    return run != null && run.getLeastSignificantBits() == 0;
  }

  /** Whether the record's offset precedes the mark, which normally makes it a duplicate. */
  boolean wasFinished(Received record) {
    Progress row = interrupted.get(record.partition());
    return row != null && record.raw().offset() < row.unfinished().first();
  }

  /**
   * Divides the records, in their order, into runs of suspects, of finished ones, and of others.
   */
  List<List<Received>> runs(List<Received> records) {
    List<List<Received>> runs = new ArrayList<>();
    int start = 0;
    for (int end = 1; end <= records.size(); end++) {
      if (end == records.size() || !areAlike(records.get(start), records.get(end))) {
        runs.add(records.subList(start, end));
        start = end;
      }
    }
    return runs;
  }

  private boolean areAlike(Received one, Received other) {
    return isSuspect(one) == isSuspect(other) && wasFinished(one) == wasFinished(other);
  }

  /**
   * Returns those of a transaction's records that it has to mark. Records that were finished before
   * the crash are left out, because their mark would erase that of the records after them.
   */
  List<Received> toMark(List<Received> records) {
    return isNeeded()
        ? records.stream().filter(record -> !wasFinished(record) && !isSuspect(record)).toList()
        : List.of();
  }

  /**
   * Returns the records before these offsets for which an earlier process may have counted
   * attempts.
   */
  List<Received> mayHaveAttempts(Map<TopicPartition, Long> ends) {
    return firsts.values().stream()
        .filter(first -> first.raw().offset() < ends.getOrDefault(first.partition(), 0L))
        .toList();
  }
}
