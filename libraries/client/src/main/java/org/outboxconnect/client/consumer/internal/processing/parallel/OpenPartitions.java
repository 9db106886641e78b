package org.outboxconnect.client.consumer.internal.processing.parallel;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Holds the records from which a {@link KeyScheduler} chooses, in one {@link PartitionWindow} for
 * each partition. It decides which partitions should be read, and which offsets may be committed.
 * It has no threads, clock or I/O. Not thread-safe.
 *
 * <p>For each partition, the table {@code inbox_progress} stores the offset up to which all records
 * are finished. The table has <em>passed</em> a record when the partition's offset in the table is
 * beyond that record. A <em>checkpoint</em> is an offset that the table is known to have reached.
 *
 * @param <R> the type of the records, whose content this class never inspects
 */
final class OpenPartitions<R> {

  /**
   * The number of ready records per thread at which the consumer stops reading a partition. A
   * record is <em>ready</em> if it may run ahead, and waits only for a free thread.
   */
  private static final int READY_PER_THREAD = 4;

  private final int threads;
  private final ReadAhead memory;

  /**
   * The records of each partition that has been opened with {@link #open}. A partition moves to the
   * end of this map when one of its records starts, so that all partitions get their share of the
   * threads.
   */
  private final Map<TopicPartition, PartitionWindow<R>> windows = new LinkedHashMap<>();

  private final Set<TopicPartition> draining = new HashSet<>();

  /**
   * The offsets of each partition's running records. They outlast the partition's window, because a
   * call can outlast a rebalance. If its record is read again, it must not take a second thread.
   */
  private final Map<TopicPartition, Set<Long>> running = new HashMap<>();

  OpenPartitions(int threads, ReadAhead.Limit limit) {
    this.threads = threads;
    this.memory = new ReadAhead(limit);
  }

  /**
   * Opens a partition at an offset, so that its records can be added. The caller has already
   * checked that {@code inbox_progress} is at or beyond {@code checkpoint}.
   *
   * @param crashedTo the end of the {@link CrashedRange}, or 0 if there was no crash
   */
  void open(TopicPartition partition, long position, long checkpoint, long crashedTo) {
    CrashedRange crashed = new CrashedRange(crashedTo, threads);
    Set<Long> offsets = running.computeIfAbsent(partition, first -> new HashSet<>());
    windows.put(
        partition, new PartitionWindow<>(partition, position, checkpoint, crashed, offsets));
  }

  /** Starts no more records of these partitions, until they are revoked. */
  void drain(Collection<TopicPartition> partitions) {
    draining.addAll(partitions);
  }

  boolean isDraining(Collection<TopicPartition> partitions) {
    return partitions.stream().anyMatch(draining::contains);
  }

  /**
   * Drops the records of these partitions. If one of these records is still running, its result is
   * ignored.
   */
  void close(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      PartitionWindow<R> window = windows.remove(partition);
      if (window != null) {
        memory.exclude(window);
      }
    }
  }

  /**
   * Like {@link #close}, but also undoes {@link #drain}, so that the partitions can run if they are
   * assigned again.
   */
  void revoke(Collection<TopicPartition> partitions) {
    close(partitions);
    draining.removeAll(partitions);
  }

  /** Returns the current offsets of each open partition. */
  Map<TopicPartition, Standing> standings() {
    Map<TopicPartition, Standing> standings = new HashMap<>();
    windows.forEach((partition, window) -> standings.put(partition, window.standing()));
    return standings;
  }

  /** Whether a partition should be read. It may use its reserve only while a thread is free. */
  boolean wantsRecords(TopicPartition partition, boolean hasFreeThread) {
    PartitionWindow<R> window = windows.get(partition);
    return (window == null || window.readyCount() < READY_PER_THREAD * threads)
        && (memory.hasRoom(window) || (hasFreeThread && memory.hasReserve(window)));
  }

  /**
   * Whether a partition has no more room in memory and nothing to run, while its unfinished record
   * with the lowest offset waits for a turn.
   */
  boolean isFullBehindWaitingRecord(TopicPartition partition) {
    PartitionWindow<R> window = windows.get(partition);
    return window != null
        && window.isBlocked()
        && window.readyCount() == 0
        && !memory.hasRoom(window)
        && !memory.hasReserve(window);
  }

  /**
   * Prepares for the records of a poll. Call this method before querying the database for dead
   * letters that affect those records, and call {@link #add} after the query.
   */
  void beginLookup(int assignedPartitions) {
    memory.beginPoll(assignedPartitions);
    windows.values().forEach(PartitionWindow::beginLookup);
  }

  /**
   * Adds the polled records of an open partition, as far as {@link ReadAhead} keeps them, and
   * returns the next offset to read.
   *
   * @param position the consumer's position after these records
   */
  long add(TopicPartition partition, List<Arrival<R>> arrivals, long position) {
    PartitionWindow<R> window = requireNonNull(windows.get(partition));
    resize(window, () -> window.addWhile(() -> memory.keeps(window), arrivals, position));
    return window.standing().position();
  }

  /** Makes a change that adds or removes records, and updates the total in memory. */
  void resize(PartitionWindow<R> window, Runnable change) {
    if (isOpen(window)) {
      memory.exclude(window);
      change.run();
      memory.include(window);
    } else {
      change.run();
    }
  }

  boolean isOpen(PartitionWindow<R> window) {
    return window.equals(windows.get(window.partition));
  }

  /** The windows, beginning with the one that has waited longest for a thread. */
  Collection<PartitionWindow<R>> windows() {
    return windows.values();
  }

  boolean mayStart(PartitionWindow<R> window) {
    return window.size() > 0 && !draining.contains(window.partition);
  }

  void started(Task<R> task) {
    requireNonNull(running.get(task.partition())).add(task.entry().offset);
    windows.remove(task.partition());
    windows.put(task.partition(), task.window());
  }

  void ended(Task<R> task) {
    requireNonNull(running.get(task.partition())).remove(task.entry().offset);
    PartitionWindow<R> current = windows.get(task.partition());
    if (current != null && !current.equals(task.window())) {
      current.earlierCallEnded(task.entry().offset);
    }
  }

  /**
   * Returns the finished records that {@code inbox_progress} may pass now. Each call returns a
   * record again until the caller has reported the record to {@link #passed}, so the results of two
   * calls can overlap. The caller must therefore finish processing one result before it processes
   * another.
   */
  List<Pass<R>> passes() {
    return windows.values().stream()
        .filter(PartitionWindow::hasPass)
        .map(PartitionWindow::nextPass)
        .toList();
  }

  /** Returns those of the {@link #passes} without which their partitions cannot continue. */
  List<Pass<R>> awaitedPasses() {
    return windows.values().stream()
        .filter(PartitionWindow::waitsForPass)
        .map(PartitionWindow::nextPass)
        .toList();
  }

  /** Notes that {@code inbox_progress} has durably passed these records. */
  void passed(Pass<R> pass) {
    resize(pass.window(), () -> pass.window().pass(pass.count()));
  }

  /**
   * Whether some partition cannot continue until {@code inbox_progress} has passed its finished
   * records.
   */
  boolean waitsForPass() {
    return windows.values().stream().anyMatch(PartitionWindow::waitsForPass);
  }

  boolean hasPasses() {
    return windows.values().stream().anyMatch(PartitionWindow::hasPass);
  }

  boolean hasRecords() {
    return windows.values().stream().anyMatch(window -> window.size() > 0);
  }
}
