package org.outboxconnect.client.consumer.internal.processing;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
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
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;

/**
 * Holds the records of one partition that have been read, but are not yet stored as finished in the
 * table {@code inbox_progress}. This class is the part of {@link KeyScheduler} that keeps the order
 * of each key. Not thread-safe.
 *
 * <p>The table stores one offset for each partition. The table has <em>passed</em> a record when
 * the stored offset is beyond the record's offset. A finished record stays in this window until the
 * table has passed it. The <em>lowest</em> of several records is the one with the lowest offset.
 *
 * <p>To <em>run</em> a record means to process it in a transaction. A record that keeps failing
 * gets a limited number of <em>attempts</em>, and then becomes a dead letter. A record runs in one
 * of two ways:
 *
 * <ul>
 *   <li><em>Ahead</em>, as soon as the earlier records of its key have finished. Earlier records of
 *       other keys may still be unfinished. If the record fails, the failure does not count as an
 *       attempt.
 *   <li>In its <em>turn</em>, once the table has passed all earlier records of the partition.
 *       Attempts are counted only in a turn, and only in a turn can the record become a dead
 *       letter.
 * </ul>
 *
 * <p>A record normally runs ahead. It needs a turn if, for example, it has failed while running
 * ahead, or an earlier record of its key is a dead letter.
 *
 * @param <R> the type of the records, whose content this class never inspects
 */
final class PartitionWindow<R> {

  static final Range NO_INTERRUPTION = new Range(0, 0);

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
    private boolean hasAttempts;
    private boolean hasRow;

    private Entry(KeyScheduler.Arrival<R> arrival, State state) {
      this.offset = arrival.offset();
      this.record = arrival.record();
      this.key = arrival.key();
      this.bytes = arrival.bytes();
      this.state = state;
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

  /**
   * The offsets of the <em>interrupted</em> records, which may have been running when a consumer's
   * process crashed. One of these records may have caused the crash. They therefore run one at a
   * time, each in its turn, so that another crash can be attributed to one record.
   */
  private Range interrupted;

  private long checkpoint;
  private long position;
  private long bytes;

  PartitionWindow(TopicPartition partition, long position, long checkpoint, Range interrupted) {
    this.partition = partition;
    this.position = position;
    this.checkpoint = checkpoint;
    this.interrupted = interrupted;
  }

  /**
   * An offset that the column {@code inbox_progress.finished_to} has durably reached for this
   * partition.
   */
  long checkpoint() {
    return checkpoint;
  }

  /** The next offset to read. */
  long position() {
    return position;
  }

  /**
   * The offset that may be committed to Kafka. It is the lowest offset that {@code inbox_progress}
   * has not passed.
   */
  long committable() {
    Entry<R> first = finished.isEmpty() ? rest.peekFirst() : finished.peekFirst();
    return first == null ? position : first.offset;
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

  /** The end of the range of interrupted offsets, or 0 if there is no such range. */
  long interruptedTo() {
    return interrupted.end();
  }

  /**
   * Whether the record at this offset has to stay unread until the interrupted records have run. If
   * it ran in parallel with them, a second crash could be attributed to the wrong record.
   */
  boolean isBehindInterrupted(long offset) {
    return offset >= interrupted.end()
        && !rest.isEmpty()
        && rest.getFirst().offset < interrupted.end();
  }

  boolean wasInterrupted(Entry<R> entry) {
    return interrupted.first() <= entry.offset && entry.offset < interrupted.end();
  }

  /**
   * Returns the offset below which attempts have to be counted in advance. The consumer that gets
   * this partition next counts each attempt of those records before it calls the handler, so that
   * an attempt counts even if it crashes the process.
   *
   * <p>The offset lies beyond all unfinished interrupted records. It also lies beyond the lowest
   * unfinished record, if that record has already used an attempt. The result is 0 if there is no
   * record of either kind.
   */
  long countedTo() {
    Entry<R> lowest = rest.peekFirst();
    long interruptedTo =
        (lowest == null ? position : lowest.offset) < interrupted.end() ? interrupted.end() : 0;
    return lowest != null && lowest.hasAttempts
        ? Math.max(interruptedTo, lowest.offset + 1)
        : interruptedTo;
  }

  /**
   * Notes that the database is about to be queried for the dead letters that affect newly polled
   * records.
   */
  void beginLookup() {
    newlyParkedKeys.clear();
  }

  void add(KeyScheduler.Arrival<R> arrival) {
    Entry<R> entry = new Entry<>(arrival, State.QUEUED);
    if (arrival.needsTurn() || wasInterrupted(entry) || newlyParkedKeys.contains(entry.key)) {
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

  void readTo(long offset) {
    position = offset;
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

  List<R> predecessorsOf(Entry<R> entry) {
    return List.copyOf(keyOf(entry).predecessors);
  }

  /**
   * Returns the record whose turn is due, or null. A turn is due only after {@code inbox_progress}
   * has passed all earlier records.
   */
  @Nullable Entry<R> dueTurn(long now) {
    Entry<R> lowest = rest.peekFirst();
    return finished.isEmpty()
            && lowest != null
            && lowest.state == State.NEEDS_TURN
            && lowest.dueAt <= now
        ? lowest
        : null;
  }

  void startTurn(Entry<R> entry) {
    retries.remove(entry);
    entry.state = State.RUNNING;
  }

  boolean isLowestUnfinished(Entry<R> entry) {
    return entry.equals(rest.peekFirst());
  }

  /** Notes that a record that ran ahead has finished. */
  void finish(Entry<R> entry, KeyScheduler.Outcome outcome) {
    Key<R> key = keyOf(entry);
    if (outcome == KeyScheduler.Outcome.APPLIED) {
      key.predecessors.clear();
    }
    if (outcome != KeyScheduler.Outcome.FILTERED) {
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
  }

  /**
   * Like {@link #block}, but lets the record run ahead again at the time {@code retryAt}, if its
   * turn has not come by then.
   */
  void blockUntil(Entry<R> entry, long retryAt) {
    block(entry);
    entry.retryAt = retryAt;
    retries.add(entry);
  }

  /** Makes the lowest unfinished record wait for its next turn. */
  void postpone(Entry<R> entry, long dueAt, boolean hasAttempts) {
    block(entry);
    entry.dueAt = dueAt;
    entry.hasAttempts |= hasAttempts;
    if (entry.offset + 1 >= interrupted.end()) {
      // If there were interrupted records, the last one has run, and has failed without crashing
      // the process. The records therefore do not have to run one at a time any more.
      interrupted = NO_INTERRUPTION;
    }
  }

  /** Undoes {@link #startReady} or {@link #startRetry}. */
  void requeue(Entry<R> entry) {
    entry.state = State.QUEUED;
    ready.add(entry);
  }

  /** The number of finished records that {@code inbox_progress} may pass. */
  int passable() {
    return finished.size();
  }

  /**
   * Whether this partition cannot continue until {@code inbox_progress} has passed its finished
   * records.
   */
  boolean waitsForPass() {
    return !finished.isEmpty() && (rest.isEmpty() || rest.getFirst().state == State.NEEDS_TURN);
  }

  /** The offset after the last record that {@code inbox_progress} may pass. */
  long passableTo() {
    return finished.getLast().offset + 1;
  }

  /**
   * The records that {@code inbox_progress} may pass and that must have an inbox row. A record that
   * the application's filter has rejected has no such row.
   */
  List<R> passableRows() {
    return finished.stream().filter(entry -> entry.hasRow).map(entry -> entry.record).toList();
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
    if (first != null && first.state == State.QUEUED) {
      ready.add(first);
    }
  }

  private Key<R> keyOf(Entry<R> entry) {
    return requireNonNull(keys.get(entry.key));
  }
}
