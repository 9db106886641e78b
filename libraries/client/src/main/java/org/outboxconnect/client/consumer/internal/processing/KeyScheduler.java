package org.outboxconnect.client.consumer.internal.processing;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.processing.PartitionWindow.Entry;

/**
 * Decides which record may run, and which offset may be committed, when a consumer processes the
 * records of different keys in parallel. It has no threads, clock or I/O, so that a simulation can
 * test it. Not thread-safe.
 *
 * <p>For each partition, the table {@code inbox_progress} stores the offset up to which all records
 * are finished. The table has <em>passed</em> a record when the partition's offset in the table is
 * beyond that record. A <em>checkpoint</em> is an offset that the table is known to have reached.
 *
 * <p>To <em>run</em> a record means to process it with the application's handler. A record has a
 * limited number of <em>attempts</em> before it becomes a dead letter. A record runs in one of two
 * ways:
 *
 * <ul>
 *   <li><em>Ahead</em>, as soon as the earlier records of its key have finished. Earlier records of
 *       other keys may still be unfinished. The record's transaction adds an inbox row, but does
 *       not advance {@code inbox_progress}. A failure blocks the later records of the same key, and
 *       does not count as an attempt. The failed record can be retried ahead, so that it need not
 *       wait for the records of other keys.
 *   <li>In a <em>turn</em>, once {@code inbox_progress} has passed all earlier records of its
 *       partition. A turn counts the record's attempts, and can make the record a dead letter. A
 *       turn that finishes its record also advances {@code inbox_progress}. Only one turn runs at a
 *       time.
 * </ul>
 *
 * @param <R> the type of the records, whose content the scheduler never inspects
 */
final class KeyScheduler<R> {

  /**
   * The number of ready records per thread at which the consumer stops reading a partition. A
   * record is <em>ready</em> if it may run ahead, and waits only for a free thread.
   */
  private static final int READY_PER_THREAD = 4;

  /**
   * The fraction of a partition's share of the memory {@link Limit} that the partition may always
   * use, even if the other partitions have used up the whole limit.
   */
  private static final double RESERVE = 0.1;

  /**
   * How many records and bytes a consumer may hold in memory. Each assigned partition gets an equal
   * share.
   */
  record Limit(int records, long bytes) {}

  /**
   * A record that was polled.
   *
   * @param needsTurn whether the record may run only in its turn, and not ahead. This is true if
   *     the record is unreadable or already a dead letter, or if its key has a dead letter
   */
  record Arrival<R>(long offset, @Nullable String key, long bytes, boolean needsTurn, R record) {}

  enum Mode {
    AHEAD,
    /** The record runs ahead again, after it has failed while running ahead. */
    RETRY_AHEAD,
    TURN,
    /**
     * The turn of a record that may have been running when a process crashed. No other record runs
     * at the same time, so that another crash can be attributed to this record.
     */
    TURN_ALONE;

    boolean isAhead() {
      return this == AHEAD || this == RETRY_AHEAD;
    }
  }

  /** The result of a record that ran ahead and has finished. */
  enum Outcome {
    APPLIED,
    DUPLICATE,
    /** The application's message filter has rejected the record, so it has no inbox row. */
    FILTERED
  }

  /**
   * A record that may run now. The {@code predecessors} are earlier records of the same key that
   * have finished, and so should have inbox rows.
   *
   * <p>A restore of the database can undo the work of earlier records. To detect that, the record's
   * transaction checks that {@code inbox_progress} is still at or beyond the offset {@code
   * checkpoint}, and that the inbox still has the rows of the {@code predecessors}. The transaction
   * may commit the handler's changes only if both checks succeed.
   */
  record Task<R>(
      PartitionWindow<R> window, Entry<R> entry, Mode mode, long checkpoint, List<R> predecessors) {

    TopicPartition partition() {
      return window.partition;
    }

    R record() {
      return entry.record;
    }
  }

  /**
   * A sequence of {@code count} finished records of one partition that {@code inbox_progress} has
   * not passed yet. The caller makes the table pass them by storing the offset {@code end}. The
   * caller may do so only if the table's offset is still at or beyond {@code checkpoint}, and the
   * inbox still has a row for each record in {@code rows}. As for a {@link Task}, these checks
   * detect a restore of the database.
   */
  record Pass<R>(PartitionWindow<R> window, int count, long end, long checkpoint, List<R> rows) {

    TopicPartition partition() {
      return window.partition;
    }
  }

  /**
   * A snapshot of a partition's offsets.
   *
   * @param committable the offset that may be committed
   * @param position the next offset to read
   * @param interruptedTo the end of the range of interrupted records, or 0 if there is no such
   *     range. A record is <em>interrupted</em> if it may have been running when a consumer's
   *     process crashed
   * @param countedTo the offset below which the partition's next consumer has to count each attempt
   *     before it calls the handler. An attempt then counts even if it crashes the process. The
   *     offset covers the unfinished interrupted records, and a record that has used an attempt and
   *     waits for another. It is 0 if there are no such records
   */
  record Standing(
      long committable, long checkpoint, long position, long interruptedTo, long countedTo) {}

  private final int threads;
  private final Limit limit;

  /**
   * The records of each partition that has been opened with {@link #open}. A partition moves to the
   * end of this map when one of its records starts, so that all partitions get their share of the
   * threads.
   */
  private final Map<TopicPartition, PartitionWindow<R>> windows = new LinkedHashMap<>();

  private final Set<TopicPartition> draining = new HashSet<>();
  private int assigned = 1;
  private int running;
  private int runningRetries;

  /**
   * How many retries may run ahead at once. Each successful retry adds one, and each failed retry
   * halves the number. So retries use one thread while a service that the handler calls is down,
   * and can use all threads soon after that service has recovered.
   */
  private int maxRetries = 1;

  private long lastRetryStartedAt;

  /**
   * The time until which new records take priority over retries. After a retry has failed, new
   * records have priority for as long as that retry took, so that slow failures cannot occupy a
   * thread that the records of other keys need.
   */
  private long retriesYieldUntil = Long.MIN_VALUE;

  private boolean isTurnTaken;
  private boolean isTurnAlone;

  KeyScheduler(int threads, Limit limit) {
    this.threads = threads;
    this.limit = limit;
  }

  /**
   * Opens a partition at an offset, so that its records can be added. The caller has already
   * checked that {@code inbox_progress} is at or beyond {@code checkpoint}.
   */
  void open(TopicPartition partition, long position, long checkpoint, Range interrupted) {
    windows.put(partition, new PartitionWindow<>(partition, position, checkpoint, interrupted));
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
    windows.keySet().removeAll(partitions);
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
    windows.forEach(
        (partition, window) ->
            standings.put(
                partition,
                new Standing(
                    window.committable(),
                    window.checkpoint(),
                    window.position(),
                    window.interruptedTo(),
                    window.countedTo())));
    return standings;
  }

  /**
   * Whether a partition should be read. Polled records that do not fit into the partition's share
   * of the {@link Limit} are dropped, and have to be fetched again. To make that less frequent, a
   * partition stays paused until a tenth of its share is free.
   */
  boolean wantsRecords(TopicPartition partition) {
    PartitionWindow<R> window = windows.get(partition);
    return window == null
        || (isBelow(window, 0.9)
            && window.readyCount() < READY_PER_THREAD * threads
            && !window.isBehindInterrupted(window.position()));
  }

  /**
   * Whether a partition has used up its share of the {@link Limit}, while its unfinished record
   * with the lowest offset waits for a turn.
   */
  boolean isFullBehindWaitingRecord(TopicPartition partition) {
    PartitionWindow<R> window = windows.get(partition);
    return window != null && window.isBlocked() && !isBelow(window, 0.9);
  }

  private boolean isBelow(PartitionWindow<R> window, double partOfShare) {
    double part = isOverdrawn() ? partOfShare * RESERVE : partOfShare;
    return window.size() < part * limit.records / assigned
        && window.bytes() < part * limit.bytes / assigned;
  }

  /**
   * Whether all partitions together have reached the {@link Limit}. That can happen before every
   * partition has used its share. Suppose that a partition fills its share and gets stuck, and that
   * more partitions are then assigned. Each share shrinks, but the stuck partition still holds all
   * its records.
   */
  private boolean isOverdrawn() {
    long records = 0;
    long bytes = 0;
    for (PartitionWindow<R> window : windows.values()) {
      records += window.size();
      bytes += window.bytes();
    }
    return records >= limit.records || bytes >= limit.bytes;
  }

  /**
   * Prepares for the records of a poll. Call this method before querying the database for dead
   * letters that affect those records, and call {@link #add} after the query.
   */
  void beginLookup(int assignedPartitions) {
    assigned = Math.max(1, assignedPartitions);
    windows.values().forEach(PartitionWindow::beginLookup);
  }

  /**
   * Adds as many polled records of an open partition as fit into its share of the {@link Limit},
   * and returns the next offset to read.
   *
   * @param position the consumer's position after these records
   */
  long add(TopicPartition partition, List<Arrival<R>> arrivals, long position) {
    PartitionWindow<R> window = requireNonNull(windows.get(partition));
    for (Arrival<R> arrival : arrivals) {
      if (!isBelow(window, 1) || window.isBehindInterrupted(arrival.offset)) {
        window.readTo(arrival.offset);
        return arrival.offset;
      }
      window.add(arrival);
    }
    window.readTo(position);
    return position;
  }

  /** Starts the next record, if one may run at this time. */
  Optional<Task<R>> next(long now) {
    if (running >= threads || isTurnAlone) {
      return Optional.empty();
    }
    for (PartitionWindow<R> window : windows.values()) {
      Entry<R> lowest =
          isTurnTaken || draining.contains(window.partition) ? null : window.dueTurn(now);
      if (lowest == null) {
        continue;
      }
      boolean isAlone = window.wasInterrupted(lowest);
      if (isAlone && running > 0) {
        // This record must run alone, so start nothing until the running records have ended. If
        // others kept starting, it would wait forever.
        return Optional.empty();
      }
      isTurnTaken = true;
      isTurnAlone = isAlone;
      window.startTurn(lowest);
      return started(window, lowest, isAlone ? Mode.TURN_ALONE : Mode.TURN);
    }
    return now <= retriesYieldUntil
        ? nextReady().or(() -> nextRetry(now))
        : nextRetry(now).or(this::nextReady);
  }

  private Optional<Task<R>> nextReady() {
    return nextAhead(PartitionWindow::startReady, Mode.AHEAD);
  }

  private Optional<Task<R>> nextRetry(long now) {
    if (runningRetries >= maxRetries) {
      return Optional.empty();
    }
    Optional<Task<R>> retry = nextAhead(window -> window.startRetry(now), Mode.RETRY_AHEAD);
    if (retry.isPresent()) {
      runningRetries++;
      lastRetryStartedAt = now;
    }
    return retry;
  }

  private Optional<Task<R>> nextAhead(
      Function<PartitionWindow<R>, @Nullable Entry<R>> start, Mode mode) {
    for (PartitionWindow<R> window : windows.values()) {
      Entry<R> entry = draining.contains(window.partition) ? null : start.apply(window);
      if (entry != null) {
        return started(window, entry, mode);
      }
    }
    return Optional.empty();
  }

  private Optional<Task<R>> started(PartitionWindow<R> window, Entry<R> entry, Mode mode) {
    running++;
    windows.remove(window.partition);
    windows.put(window.partition, window);
    return Optional.of(
        new Task<>(window, entry, mode, window.checkpoint(), window.predecessorsOf(entry)));
  }

  /**
   * Starts a redrive if no turn is running and a thread is free. A <em>redrive</em> passes dead
   * letters to the handler again. It counts as a turn, so no record gets a turn, or becomes a dead
   * letter, until the redrive ends.
   *
   * <p>A dead letter can block its key. Each later record of that key then becomes a dead letter
   * too, when its turn comes. If turns continued during the redrive, a busy key would get new dead
   * letters as fast as the redrive applies the old ones.
   */
  boolean startRedrive() {
    if (isTurnTaken || running >= threads) {
      return false;
    }
    isTurnTaken = true;
    running++;
    return true;
  }

  void endRedrive() {
    release(Mode.TURN);
  }

  /** Whether a running record is the lowest unfinished one of a partition that is still open. */
  boolean isLowestUnfinished(Task<R> task) {
    return task.window.equals(windows.get(task.partition()))
        && task.window.isLowestUnfinished(task.entry);
  }

  /** Ends a task that ran ahead, and has committed. */
  void finished(Task<R> task, Outcome outcome) {
    release(task.mode);
    if (task.mode == Mode.RETRY_AHEAD) {
      maxRetries = Math.min(threads, maxRetries + 1);
    }
    task.window.finish(task.entry, outcome);
  }

  /**
   * Ends a task that ran ahead, and has failed. The record waits for its turn, and the later
   * records of its key wait behind it.
   */
  void failed(Task<R> task, long now) {
    releaseFailed(task.mode, now);
    task.window.block(task.entry);
  }

  /**
   * Like {@link #failed}, but the record runs ahead again after the backoff, unless its turn comes
   * first.
   */
  void failedForNow(Task<R> task, long now, long backoff) {
    releaseFailed(task.mode, now);
    task.window.blockUntil(task.entry, now + backoff);
  }

  private void releaseFailed(Mode mode, long now) {
    release(mode);
    if (mode == Mode.RETRY_AHEAD) {
      maxRetries = Math.max(1, maxRetries / 2);
      retriesYieldUntil = now + (now - lastRetryStartedAt);
    }
  }

  /**
   * Ends a turn that has applied or dead-lettered its record.
   *
   * @param holdsKey whether the record is a dead letter that blocks the later records of its key
   */
  void settled(Task<R> task, boolean holdsKey) {
    release(task.mode);
    task.window.finishTurn(task.entry, holdsKey);
  }

  /** Ends a turn whose record has to be retried at a later time. */
  void postponed(Task<R> task, long dueAt, boolean hasAttempts) {
    release(task.mode);
    task.window.postpone(task.entry, dueAt, hasAttempts);
  }

  /** Ends a task that has neither finished nor failed, so that it can run again. */
  void abandoned(Task<R> task) {
    release(task.mode);
    if (task.mode.isAhead()) {
      task.window.requeue(task.entry);
    } else {
      task.window.block(task.entry);
    }
  }

  private void release(Mode mode) {
    running--;
    if (mode == Mode.RETRY_AHEAD) {
      runningRetries--;
    } else if (!mode.isAhead()) {
      isTurnTaken = false;
      isTurnAlone = false;
    }
  }

  /**
   * Returns the finished records that {@code inbox_progress} may pass now. Each call returns a
   * record again until the caller has reported the record to {@link #passed}, so the results of two
   * calls can overlap. The caller must therefore finish processing one result before it processes
   * another.
   */
  List<Pass<R>> passes() {
    List<Pass<R>> passes = new ArrayList<>();
    for (PartitionWindow<R> window : windows.values()) {
      if (window.passable() > 0) {
        passes.add(
            new Pass<>(
                window,
                window.passable(),
                window.passableTo(),
                window.checkpoint(),
                window.passableRows()));
      }
    }
    return passes;
  }

  /** Notes that {@code inbox_progress} has durably passed these records. */
  void passed(Pass<R> pass) {
    pass.window.pass(pass.count);
  }

  /**
   * Whether some partition cannot continue until {@code inbox_progress} has passed its finished
   * records.
   */
  boolean waitsForPass() {
    return windows.values().stream().anyMatch(PartitionWindow::waitsForPass);
  }

  boolean hasPasses() {
    return windows.values().stream().anyMatch(window -> window.passable() > 0);
  }

  boolean hasRecords() {
    return windows.values().stream().anyMatch(window -> window.size() > 0);
  }

  boolean isRunning() {
    return running > 0;
  }
}
