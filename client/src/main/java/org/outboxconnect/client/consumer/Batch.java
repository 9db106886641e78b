package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * The records of one poll while they are worked on, and how far that has come. Written by the
 * worker, read by the thread that polls; what concerns owning partitions is the latter's alone.
 */
final class Batch {

  private final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
  private final Map<TopicPartition, Range> ranges = new LinkedHashMap<>();
  private final Map<TopicPartition, Long> ends;
  private final Map<TopicPartition, Long> checkpoints;
  private final Map<TopicPartition, OptionalLong> rewinds = new ConcurrentHashMap<>();
  private final Set<TopicPartition> gone = new HashSet<>();
  private final Map<TopicPartition, Long> finishedTo = new ConcurrentHashMap<>();
  private final Semaphore turn = new Semaphore(0);
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile @Nullable Throwable failure;

  /**
   * @param ends the consumer's position after these records: behind the last one there may be marks
   *     of transactions
   * @param checkpoints the {@link Bookmark#checkpoint} of every assigned partition
   */
  Batch(
      Iterable<ConsumerRecord<byte[], byte[]>> records,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> checkpoints) {
    this.ends = Map.copyOf(ends);
    this.checkpoints = new HashMap<>(checkpoints);
    for (ConsumerRecord<byte[], byte[]> record : records) {
      this.records.add(record);
      ranges.merge(
          new TopicPartition(record.topic(), record.partition()),
          new Range(record.offset(), record.offset() + 1),
          (known, next) -> new Range(known.first(), next.end()));
    }
    ranges.forEach(
        (partition, range) ->
            this.checkpoints.put(
                partition, Math.min(range.first(), checkpoints.getOrDefault(partition, 0L))));
  }

  List<ConsumerRecord<byte[], byte[]>> records() {
    return records;
  }

  /** The offsets of each partition. */
  Map<TopicPartition, Range> ranges() {
    return ranges;
  }

  /** All assigned partitions, including those without records in this batch. */
  Set<TopicPartition> assigned() {
    return checkpoints.keySet();
  }

  /** The least {@code finished_to} that the database has if it has lost nothing. */
  long checkpoint(TopicPartition partition) {
    return finishedTo.getOrDefault(partition, checkpoints.getOrDefault(partition, 0L));
  }

  /** Asks for a partition to be read again from this offset, or from its beginning. */
  void rewind(TopicPartition partition, OptionalLong offset) {
    rewinds.put(partition, offset);
  }

  /** The requested rewinds of partitions that are still assigned. */
  Map<TopicPartition, OptionalLong> rewinds() {
    Map<TopicPartition, OptionalLong> assigned = new HashMap<>(rewinds);
    assigned.keySet().removeAll(gone);
    return assigned;
  }

  /** Says that the commit of earlier offsets has ended, well or not. */
  void giveTurn() {
    turn.release();
  }

  /**
   * Waits for {@link #giveTurn}. If a handler ended the process before that, the next one would
   * begin with the batch before, and write over the note that this one is suspect.
   */
  void awaitTurn() {
    turn.acquireUninterruptibly();
  }

  /** Notes that this record, and all before it in its partition, need nothing more. */
  void finished(Received record) {
    finishedTo.put(record.partition(), record.raw().offset() + 1);
  }

  void finishedAll() {
    ranges.forEach((partition, range) -> finishedTo.put(partition, range.end()));
  }

  void end(@Nullable Throwable reason) {
    failure = reason;
    ended.countDown();
  }

  Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Waits for the worker; false if it is still working. */
  boolean awaitEnd(Duration patience) {
    try {
      return ended.await(patience.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  boolean touches(Collection<TopicPartition> partitions) {
    return partitions.stream().anyMatch(ranges::containsKey);
  }

  /** Notes that these partitions belong to somebody else now. */
  void forget(Collection<TopicPartition> partitions) {
    gone.addAll(partitions);
  }

  /** Where each partition that is still ours goes on. */
  Map<TopicPartition, Long> next() {
    Map<TopicPartition, Long> next = new HashMap<>();
    ranges.forEach(
        (partition, range) -> {
          if (!gone.contains(partition)) {
            next.put(partition, next(partition, range));
          }
        });
    return next;
  }

  private long next(TopicPartition partition, Range range) {
    long next = finishedTo.getOrDefault(partition, range.first());
    return next == range.end() ? Math.max(next, ends.getOrDefault(partition, next)) : next;
  }

  /** Whether everything of this partition was finished. */
  boolean isWhole(TopicPartition partition) {
    Range range = ranges.get(partition);
    return range != null && finishedTo.getOrDefault(partition, range.first()) == range.end();
  }
}
