package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * The records of one poll and their progress. The worker writes the progress and the polling thread
 * reads it; only the polling thread tracks revoked partitions.
 */
public final class Batch {

  private final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
  private final Map<TopicPartition, Range> ranges = new HashMap<>();
  private final Map<TopicPartition, Long> positions;
  private final Map<TopicPartition, Long> checkpoints;
  private final Map<TopicPartition, Long> mirroredCheckpoints = new HashMap<>();
  private final Map<TopicPartition, OptionalLong> rewinds = new ConcurrentHashMap<>();
  private final Set<TopicPartition> revoked = new HashSet<>();
  private final Map<TopicPartition, Long> finishedTo = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile @Nullable Throwable failure;

  /**
   * Creates the batch of one poll.
   *
   * @param positions the consumer's positions after the poll, which skip transaction markers
   * @param checkpoints the checkpoint of every assigned partition
   * @param mirrored the partitions whose checkpoint comes from another cluster
   */
  public Batch(
      ConsumerRecords<byte[], byte[]> polled,
      Map<TopicPartition, Long> positions,
      Map<TopicPartition, Long> checkpoints,
      Set<TopicPartition> mirrored) {
    mirrored.forEach(each -> mirroredCheckpoints.put(each, checkpoints.getOrDefault(each, 0L)));
    this.positions = Map.copyOf(positions);
    this.checkpoints = new HashMap<>(checkpoints);
    for (TopicPartition partition : polled.partitions()) {
      List<ConsumerRecord<byte[], byte[]>> own = polled.records(partition);
      if (!own.isEmpty()) {
        long first = own.get(0).offset();
        records.addAll(own);
        ranges.put(partition, new Range(first, own.get(own.size() - 1).offset() + 1));
        this.checkpoints.put(partition, Math.min(first, checkpoints.getOrDefault(partition, 0L)));
      }
    }
  }

  List<ConsumerRecord<byte[], byte[]>> records() {
    return records;
  }

  Map<TopicPartition, Range> ranges() {
    return ranges;
  }

  /** Like {@link #ranges}, plus an empty range for every other assigned partition. */
  Map<TopicPartition, Range> assignedRanges() {
    Map<TopicPartition, Range> all = new HashMap<>(ranges);
    checkpoints.keySet().forEach(partition -> all.putIfAbsent(partition, new Range(0, 0)));
    return all;
  }

  /** The lowest {@code finished_to} that the database can have if it has lost nothing. */
  public long checkpoint(TopicPartition partition) {
    return finishedTo.getOrDefault(partition, checkpoints.getOrDefault(partition, 0L));
  }

  /**
   * The checkpoint of a mirrored partition, in the offsets of the cluster where it was committed.
   * Null if it was committed in this cluster.
   */
  @Nullable Long mirroredCheckpoint(TopicPartition partition) {
    return mirroredCheckpoints.get(partition);
  }

  /** Asks for a partition to be read again from this offset, or from its beginning. */
  void rewind(TopicPartition partition, OptionalLong offset) {
    rewinds.put(partition, offset);
  }

  /** The requested rewinds of partitions that are still assigned. */
  public Map<TopicPartition, OptionalLong> rewinds() {
    Map<TopicPartition, OptionalLong> assigned = new HashMap<>(rewinds);
    assigned.keySet().removeAll(revoked);
    return assigned;
  }

  /**
   * Lets the handler run, once the commit of the previous offsets has succeeded or failed. If a
   * handler crashed the process earlier, the next process would begin with the previous batch and
   * overwrite the in-flight mark of this one.
   */
  public void release() {
    released.complete(true);
  }

  void awaitRelease() {
    released.join();
  }

  boolean awaitRelease(Duration timeout) {
    return released.copy().completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  /** Marks all records before these offsets as settled. */
  void finished(Map<TopicPartition, Long> ends) {
    finishedTo.putAll(ends);
  }

  boolean isSettled(Received record) {
    return record.raw().offset() < finishedTo.getOrDefault(record.partition(), 0L);
  }

  void end(@Nullable Throwable reason) {
    failure = reason;
    ended.countDown();
  }

  /** The fatal failure that ended the batch, if any. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /**
   * Waits for the batch to end, and returns false if the worker is still busy after the timeout.
   */
  public boolean awaitEnd(Duration timeout) {
    try {
      return ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  /** Whether the batch has records of any of these partitions. */
  public boolean touches(Collection<TopicPartition> partitions) {
    return partitions.stream().anyMatch(ranges::containsKey);
  }

  /** Excludes partitions that are no longer assigned from the results. */
  public void revoke(Collection<TopicPartition> partitions) {
    revoked.addAll(partitions);
  }

  /** The next offset to read in each partition that is still assigned. */
  public Map<TopicPartition, Long> next() {
    Map<TopicPartition, Long> next = new HashMap<>();
    ranges.forEach(
        (partition, range) -> {
          long offset = finishedTo.getOrDefault(partition, range.first());
          next.put(
              partition,
              offset == range.end()
                  ? Math.max(offset, positions.getOrDefault(partition, offset))
                  : offset);
        });
    next.keySet().removeAll(revoked);
    return next;
  }

  /** Whether all of the partition's records are settled. */
  public boolean isFinished(TopicPartition partition) {
    Range range = ranges.get(partition);
    return range != null && finishedTo.getOrDefault(partition, range.first()) == range.end();
  }
}
