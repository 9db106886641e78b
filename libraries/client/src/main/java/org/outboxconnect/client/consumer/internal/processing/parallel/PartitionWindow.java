package org.outboxconnect.client.consumer.internal.processing.parallel;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;

/**
 * Holds the records of one partition that have been read, but are not yet stored as finished in the
 * table {@code inbox_progress}. This class is the part of {@link KeyScheduler} that keeps the order
 * of each key. Not thread-safe.
 *
 * <p>The table stores one offset for each partition. The table has <em>passed</em> a record when
 * the stored offset is beyond the record's offset. A finished record stays in this window until the
 * table has passed it. The <em>lowest</em> of several records is the one with the lowest offset.
 *
 * <p>A record normally runs <em>ahead</em>, as soon as the earlier records of its key have
 * finished. It needs a <em>turn</em>, which comes once the table has passed all earlier records,
 * if, for example, it has failed while running ahead, or an earlier record of its key is a dead
 * letter. {@link KeyScheduler} describes the difference.
 *
 * @param <R> the type of the records, whose content this class never inspects
 */
final class PartitionWindow<R> {

  private enum State {
    /** The record may run ahead as soon as the earlier records of its key have finished. */
    QUEUED,
    /**
     * The record waits for its turn. If it has failed while running ahead, it may also be retried
     * ahead before its turn comes.
     */
    NEEDS_TURN,
    RUNNING,
    FINISHED
  }

  /** A record in the window. */
  static final class Entry<R> {
    final long offset;
    final R record;
    private final @Nullable String key;
    private final long bytes;
    private State state;
    private long dueAt = Long.MIN_VALUE;
    private long retryAt;
    private int crashes;
    private boolean hasRow;

    private Entry(Arrival<R> arrival, State state) {
      this.offset = arrival.offset();
      this.record = arrival.record();
      this.key = arrival.key();
      this.bytes = arrival.bytes();
      this.crashes = arrival.crashes();
      this.state = state;
    }

    /** See {@link RecordHistory#crashes}. It becomes 0 once a call has ended without a crash. */
    int crashes() {
      return crashes;
    }
  }

  /** The records of one key. */
  private static final class Key<R> {
    final Deque<Entry<R>> unfinished = new ArrayDeque<>();

    /**
     * The key's last applied record in this window, and the later records of the key that were
     * skipped as duplicates. The transaction of the key's next record checks that the inbox still
     * has a row for each of these records. If a row is missing, a restore of the database has
     * undone earlier work, and the next record must not commit.
     *
     * <p>It would not be enough to check only the most recent record. Suppose that the key's
     * records are A, B and a duplicate of A, and that a restore undoes only B. The inbox still has
     * the row of A, so a check of the duplicate alone would not notice that B is missing.
     */
    final Deque<R> predecessors = new ArrayDeque<>();
  }

  final TopicPartition partition;

  /** The finished records below the lowest unfinished one. */
  private final Deque<Entry<R>> finished = new ArrayDeque<>();

  /** The lowest unfinished record, and all records after it. */
  private final Deque<Entry<R>> rest = new ArrayDeque<>();

  /**
   * The records that may run ahead at once, because each is queued and is the first unfinished
   * record of its key.
   */
  private final Queue<Entry<R>> ready =
      new PriorityQueue<>(Comparator.comparingLong(e -> e.offset));

  /** The records that would be {@link #ready}, but have to run alone; see {@link Isolation}. */
  private final List<Entry<R>> suspects = new ArrayList<>();

  /**
   * The records that have failed while running ahead and may run ahead again, in the order in which
   * their retries are due.
   */
  private final NavigableSet<Entry<R>> retries =
      new TreeSet<>(
          Comparator.<Entry<R>>comparingLong(e -> e.retryAt).thenComparingLong(e -> e.offset));

  /** The state of each key. All records without a key share the map key null. */
  private final Map<@Nullable String, Key<R>> keys = new HashMap<>();

  /**
   * The keys for which a dead letter has been created since {@link #beginLookup}. A newly polled
   * record needs a turn if its key has a dead letter. To find such keys, the consumer calls {@code
   * beginLookup} and then queries the database. The query can miss a dead letter that is created in
   * the meantime, so {@link #add} also checks this set.
   */
  private final Set<@Nullable String> newlyParkedKeys = new HashSet<>();

  private final CrashedRange crashed;

  /** The offsets that are running, in this window or in an earlier one of the same partition. */
  private final Set<Long> running;

  /** An offset that the column {@code inbox_progress.finished_to} has durably reached. */
  private long checkpoint;

  private long position;
  private long bytes;

  PartitionWindow(
      TopicPartition partition,
      long position,
      long checkpoint,
      CrashedRange crashed,
      Set<Long> running) {
    this.partition = partition;
    this.position = position;
    this.checkpoint = checkpoint;
    this.crashed = crashed;
    this.running = running;
  }

  Standing standing() {
    long unfinished = rest.isEmpty() ? position : rest.getFirst().offset;
    long committable = finished.isEmpty() ? unfinished : finished.getFirst().offset;
    return new Standing(
        committable, checkpoint, position, unfinished < crashed.end() ? crashed.end() : 0);
  }

  int size() {
    return finished.size() + rest.size();
  }

  long bytes() {
    return bytes;
  }

  int readyCount() {
    return ready.size();
  }

  /**
   * Notes that the database is about to be queried for the dead letters that affect newly polled
   * records.
   */
  void beginLookup() {
    newlyParkedKeys.clear();
  }

  /**
   * Adds records for as long as there is room.
   *
   * @param end the next offset to read if all records are added
   */
  void addWhile(BooleanSupplier hasRoom, List<Arrival<R>> arrivals, long end) {
    for (Arrival<R> arrival : arrivals) {
      if (!hasRoom.getAsBoolean()) {
        position = arrival.offset();
        return;
      }
      add(arrival);
    }
    position = end;
  }

  private void add(Arrival<R> arrival) {
    Entry<R> entry = new Entry<>(arrival, State.QUEUED);
    if (arrival.needsTurn() || newlyParkedKeys.contains(entry.key)) {
      entry.state = State.NEEDS_TURN;
    }
    rest.add(entry);
    bytes += entry.bytes;
    Key<R> key = keys.computeIfAbsent(entry.key, first -> new Key<>());
    key.unfinished.add(entry);
    if (key.unfinished.size() == 1) {
      offerFirst(key);
    }
  }

  List<Entry<R>> suspects() {
    return suspects;
  }

  void startSuspect(Entry<R> entry) {
    suspects.remove(entry);
    entry.state = State.RUNNING;
  }

  /** Starts the lowest record that is ready to run ahead. Returns null if there is none. */
  @Nullable Entry<R> startReady() {
    Entry<R> entry = ready.poll();
    if (entry != null) {
      entry.state = State.RUNNING;
    }
    return entry;
  }

  /**
   * Starts a record whose retry is due. Returns null if there is none. This method skips the lowest
   * unfinished record, because that record is retried in its turn, where its attempts are counted.
   */
  @Nullable Entry<R> startRetry(long now) {
    while (!retries.isEmpty() && retries.first().retryAt <= now) {
      Entry<R> entry = requireNonNull(retries.pollFirst());
      if (!isLowestUnfinished(entry)) {
        entry.state = State.RUNNING;
        return entry;
      }
    }
    return null;
  }

  /** Whether the lowest unfinished record waits for its turn. */
  boolean isBlocked() {
    return !rest.isEmpty() && rest.getFirst().state == State.NEEDS_TURN;
  }

  Task<R> taskOf(Entry<R> entry, long number, Task.Mode mode) {
    boolean isNoted = entry.crashes > 0 || crashed.mayHaveCausedCrash(entry.offset, entry.key);
    List<R> predecessors = List.copyOf(keyOf(entry).predecessors);
    return new Task<>(number, this, entry, mode, isNoted, checkpoint, predecessors);
  }

  /**
   * Starts the record whose turn is due. Returns null if there is none. A turn is due only after
   * {@code inbox_progress} has passed all earlier records.
   */
  @Nullable Entry<R> startTurn(long now) {
    if (!finished.isEmpty()
        || !isBlocked()
        || rest.getFirst().dueAt > now
        || running.contains(rest.getFirst().offset)) {
      return null;
    }
    Entry<R> lowest = rest.getFirst();
    retries.remove(lowest);
    lowest.state = State.RUNNING;
    return lowest;
  }

  boolean isLowestUnfinished(Entry<R> entry) {
    return entry.equals(rest.peekFirst());
  }

  /** Notes that a record that ran ahead has finished. */
  void finish(Entry<R> entry, Outcome outcome) {
    Key<R> key = keyOf(entry);
    if (outcome == Outcome.APPLIED) {
      key.predecessors.clear();
      crashed.applied(entry.offset, entry.key);
    }
    if (outcome != Outcome.FILTERED) {
      entry.hasRow = true;
      key.predecessors.add(entry.record);
    }
    finish(entry, key);
  }

  /**
   * Notes that the lowest unfinished record has been applied or dead-lettered in its turn, and that
   * {@code inbox_progress} has passed the record.
   *
   * @param holdsKey whether the record is a dead letter that blocks the later records of its key
   */
  void finishTurn(Entry<R> entry, boolean holdsKey) {
    Key<R> key = keyOf(entry);
    if (holdsKey) {
      newlyParkedKeys.add(entry.key);
      // Mark only the key's next record as needing a turn, because the key's other records wait
      // behind that record anyway. If that record becomes a dead letter too, this method then marks
      // the record after it.
      key.unfinished.stream().skip(1).findFirst().ifPresent(next -> next.state = State.NEEDS_TURN);
    }
    finish(entry, key);
    pass(1);
  }

  private void finish(Entry<R> entry, Key<R> key) {
    entry.state = State.FINISHED;
    key.unfinished.removeFirst();
    offerFirst(key);
    while (!rest.isEmpty() && rest.getFirst().state == State.FINISHED) {
      finished.add(rest.removeFirst());
    }
  }

  /** Makes a failed record wait for its turn. The later records of its key wait behind it. */
  void block(Entry<R> entry) {
    entry.state = State.NEEDS_TURN;
    entry.crashes = 0;
  }

  /** Lets a blocked record run ahead again at a time, if its turn has not come by then. */
  void retryAt(Entry<R> entry, long time) {
    entry.retryAt = time;
    retries.add(entry);
  }

  /** Makes the lowest unfinished record wait for its next turn. */
  void postpone(Entry<R> entry, long dueAt) {
    block(entry);
    entry.dueAt = dueAt;
  }

  /** Undoes the start of a record that was to run ahead. */
  void requeue(Entry<R> entry) {
    entry.state = State.QUEUED;
    offerFirst(keyOf(entry));
  }

  /** Lets a record run that has waited for its own call from before the partition was reopened. */
  void earlierCallEnded(long offset) {
    for (Key<R> key : keys.values()) {
      if (!key.unfinished.isEmpty() && key.unfinished.getFirst().offset == offset) {
        offerFirst(key);
      }
    }
  }

  /** Whether there are finished records that {@code inbox_progress} may pass. */
  boolean hasPass() {
    return !finished.isEmpty();
  }

  /**
   * Whether this partition cannot continue until {@code inbox_progress} has passed its finished
   * records.
   */
  boolean waitsForPass() {
    return !finished.isEmpty() && (rest.isEmpty() || rest.getFirst().state == State.NEEDS_TURN);
  }

  /** Returns the records that {@code inbox_progress} may pass, if {@link #hasPass} is true. */
  Pass<R> nextPass() {
    List<R> rows = finished.stream().filter(each -> each.hasRow).map(each -> each.record).toList();
    return new Pass<>(this, finished.size(), finished.getLast().offset + 1, checkpoint, rows);
  }

  /** Removes the first finished records, which {@code inbox_progress} has passed. */
  void pass(int count) {
    for (int i = 0; i < count; i++) {
      Entry<R> entry = finished.removeFirst();
      checkpoint = entry.offset + 1;
      bytes -= entry.bytes;
      Key<R> key = keys.get(entry.key);
      if (key != null && entry.record.equals(key.predecessors.peekFirst())) {
        key.predecessors.removeFirst();
      }
      if (key != null && key.unfinished.isEmpty() && key.predecessors.isEmpty()) {
        keys.remove(entry.key);
      }
    }
  }

  private void offerFirst(Key<R> key) {
    Entry<R> first = key.unfinished.peekFirst();
    if (first != null && first.state == State.QUEUED && !running.contains(first.offset)) {
      (first.crashes > 0 ? suspects : ready).add(first);
    }
  }

  private Key<R> keyOf(Entry<R> entry) {
    return requireNonNull(keys.get(entry.key));
  }
}
