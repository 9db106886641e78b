package org.outboxconnect.client.consumer.internal.processing;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * The records of one poll and their progress. The {@code Worker} writes the progress and the
 * polling thread reads it. No offset is committed for a partition until the worker has reported
 * that partition's progress.
 *
 * <p>A record is <em>settled</em> once it needs no more processing, for example because it was
 * applied or dead-lettered.
 *
 * <p>The consumer stores how far it has processed each partition in the column {@code
 * inbox_progress.finished_to}. A partition's <em>checkpoint</em> is an offset that this column is
 * known to have reached. The consumer commits the checkpoint to Kafka together with the partition's
 * offset. If the column is later found below the checkpoint, the database has lost transactions,
 * for example through a restore.
 */
public final class Batch {

  private final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
  private final Map<TopicPartition, Range> ranges = new HashMap<>();
  private final Map<TopicPartition, Long> positions;
  private final Map<TopicPartition, Long> checkpoints;
  private final boolean checksAll;
  private final Map<TopicPartition, Long> mirroredCheckpoints = new HashMap<>();
  private final Map<TopicPartition, OptionalLong> rewinds = new ConcurrentHashMap<>();
  private final Map<TopicPartition, Long> truncations = new ConcurrentHashMap<>();
  private final Set<TopicPartition> revoked = ConcurrentHashMap.newKeySet();
  private final Map<TopicPartition, Commit> commits = new ConcurrentHashMap<>();

  /**
   * The partitions that have to be read again, each with the offset of its first unprocessed
   * record.
   */
  private final Map<TopicPartition, Long> unread = new ConcurrentHashMap<>();

  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile @Nullable Throwable failure;

  /**
   * The offset that may be committed to Kafka for a partition, and the checkpoint that is committed
   * with it.
   *
   * @param checkpoint an offset that the partition's {@code finished_to} is known to have reached
   */
  public record Commit(long offset, long checkpoint) {}

  /**
   * Creates a batch without records, in which the worker reports the result of other work, such as
   * the final progress of partitions that the consumer gives up.
   */
  public static Batch empty() {
    return new Batch(Map.of(), Map.of(), Map.of(), Set.of(), true);
  }

  /**
   * Creates the batch of one poll.
   *
   * @param polled the records of each partition that has any
   * @param positions the consumer's position in each partition after the poll, if it is known. A
   *     position can be more than one past the last record, because it skips transaction markers
   * @param checkpoints the checkpoint of every assigned partition
   * @param mirrored the partitions that have been mirrored from another Kafka cluster, and whose
   *     checkpoint was committed in that other cluster
   * @param checksAll whether to check the checkpoints of the partitions without records too
   */
  public Batch(
      Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> polled,
      Map<TopicPartition, Long> positions,
      Map<TopicPartition, Long> checkpoints,
      Set<TopicPartition> mirrored,
      boolean checksAll) {
    this.checksAll = checksAll;
    mirrored.forEach(each -> mirroredCheckpoints.put(each, checkpoints.getOrDefault(each, 0L)));
    this.positions = Map.copyOf(positions);
    this.checkpoints = new HashMap<>(checkpoints);
    polled.forEach((partition, own) -> {
      long first = own.get(0).offset();
      records.addAll(own);
      unread.put(partition, first);
      ranges.put(partition, new Range(first, own.get(own.size() - 1).offset() + 1));
      this.checkpoints.put(partition, Math.min(first, checkpoints.getOrDefault(partition, 0L)));
    });
  }

  /** The polled records, in the order of each partition. */
  public List<ConsumerRecord<byte[], byte[]>> records() {
    return records;
  }

  /** The polled offsets of each partition that has records. */
  public Map<TopicPartition, Range> ranges() {
    return ranges;
  }

  /** Whether {@link #checkedRanges} includes the partitions without records. */
  public boolean checksAll() {
    return checksAll;
  }

  /** The partitions that were assigned at the time of the poll. */
  public Set<TopicPartition> assigned() {
    return checkpoints.keySet();
  }

  /**
   * Returns the offset range of the batch's records in each partition whose checkpoint this batch
   * has to check. A partition without records has an empty range.
   */
  public Map<TopicPartition, Range> checkedRanges() {
    Map<TopicPartition, Range> checked = new HashMap<>(ranges);
    if (checksAll) {
      assigned().forEach(partition -> checked.putIfAbsent(partition, new Range(0, 0)));
    }
    return checked;
  }

  /** The partition's checkpoint, which its {@code finished_to} is known to have reached. */
  public long checkpoint(TopicPartition partition) {
    Commit commit = commits.get(partition);
    return commit == null ? checkpoints.getOrDefault(partition, 0L) : commit.checkpoint;
  }

  /** The consumer's position after the poll, in a partition that has records. */
  public long position(TopicPartition partition) {
    return Math.max(
        requireNonNull(ranges.get(partition)).end(), positions.getOrDefault(partition, 0L));
  }

  /**
   * Returns the checkpoint of a partition whose topic has been mirrored from another Kafka cluster.
   * The value is an offset in that other cluster. Returns null if the partition's checkpoint was
   * committed in this cluster.
   */
  @Nullable Long mirroredCheckpoint(TopicPartition partition) {
    return mirroredCheckpoints.get(partition);
  }

  /**
   * Asks for a partition to be read again from this offset. An empty offset means the partition's
   * beginning.
   */
  void rewind(TopicPartition partition, OptionalLong offset) {
    rewinds.put(partition, offset);
  }

  /** The requested rewinds of partitions that are still assigned. */
  public Map<TopicPartition, OptionalLong> rewinds() {
    return ofAssigned(rewinds);
  }

  /** Reports that a truncated partition may be read again from this offset. */
  public void truncated(TopicPartition partition, long end) {
    truncations.put(partition, end);
  }

  /** The reported ends of truncated partitions that are still assigned. */
  public Map<TopicPartition, Long> truncations() {
    return ofAssigned(truncations);
  }

  /**
   * Lets the handler run. The polling thread calls this once the commit of the previous batch's
   * offsets has succeeded or failed.
   *
   * <p>The handler has to wait so that a crash can be traced to the right records. When a batch
   * begins, it marks its offsets as in flight in {@code inbox_progress}. After a crash, that mark
   * shows which records were being processed. Suppose that the handler crashed the process in batch
   * B, before the offsets of the previous batch A were committed. The restarted consumer would
   * begin with A again. The mark of A would overwrite the mark of B, so nothing would show that B
   * had caused the crash.
   */
  public void release() {
    released.complete(true);
  }

  /** Waits for {@link #release}. */
  public void awaitRelease() {
    released.join();
  }

  /** Waits up to the given time for {@link #release}, and returns whether it has happened. */
  public boolean awaitRelease(Duration timeout) {
    return released.copy().completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  /** Reports that the records of all earlier batches are settled. */
  public void finishedEarlierBatches() {
    ranges.forEach((partition, range) -> report(partition, range.first(), checkpoint(partition)));
  }

  /** Reports that all records before these offsets are settled. */
  public void finished(Map<TopicPartition, Long> ends) {
    ends.forEach((partition, end) -> {
      boolean isComplete = end == requireNonNull(ranges.get(partition)).end();
      long next = isComplete ? position(partition) : end;
      report(partition, next, end);
      continueAt(partition, next);
    });
  }

  /** Reports the offset that may be committed for a partition, and its checkpoint. */
  public void report(TopicPartition partition, long committable, long checkpoint) {
    commits.put(partition, new Commit(committable, checkpoint));
  }

  /** Sets the next offset to read in a partition. */
  public void continueAt(TopicPartition partition, long offset) {
    if (ranges.containsKey(partition) && offset == position(partition)) {
      unread.remove(partition);
    } else {
      unread.put(partition, offset);
    }
  }

  /** Whether the batch's progress has passed the record. */
  public boolean isSettled(Received record) {
    Commit commit = commits.get(record.partition());
    return commit != null && record.raw().offset() < commit.offset;
  }

  /** Ends the batch. The reason is null unless the worker has failed. */
  public void end(@Nullable Throwable reason) {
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

  /**
   * Notes that these partitions are no longer assigned, so that {@link #commits}, {@link #unread}
   * and {@link #rewinds} leave them out.
   */
  public void revoke(Collection<TopicPartition> partitions) {
    revoked.addAll(partitions);
  }

  /** Whether the consumer has given up the partition since the poll. */
  public boolean isRevoked(TopicPartition partition) {
    return revoked.contains(partition);
  }

  /**
   * Returns the offsets and checkpoints that may be committed, for the partitions that are still
   * assigned.
   */
  public Map<TopicPartition, Commit> commits() {
    return ofAssigned(commits);
  }

  /**
   * The end of the records that the worker has taken from this batch, in each assigned partition
   * from which it has taken any. The worker may not have finished them yet.
   */
  public Map<TopicPartition, Long> taken() {
    Map<TopicPartition, Long> ends = new HashMap<>();
    ranges.forEach((partition, range) -> {
      long end = unread.getOrDefault(partition, range.end());
      if (end > range.first()) {
        ends.put(partition, end);
      }
    });
    return ofAssigned(ends);
  }

  /** The offsets to which the consumer has to seek, in the partitions that are still assigned. */
  public Map<TopicPartition, Long> unread() {
    return ofAssigned(unread);
  }

  private <T> Map<TopicPartition, T> ofAssigned(Map<TopicPartition, T> all) {
    Map<TopicPartition, T> assigned = new HashMap<>(all);
    assigned.keySet().removeAll(revoked);
    return assigned;
  }
}
