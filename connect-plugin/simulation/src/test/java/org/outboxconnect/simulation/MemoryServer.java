package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Sequence;

/** PostgreSQL in memory: a WAL, two outboxes, one slot, and optionally a standby. */
final class MemoryServer {
  static final long FIRST = 1;
  static final long SECOND = 2;
  static final List<Outbox> OUTBOXES =
      List.of(
          new Outbox(FIRST, "public", "public", "outbox", "true"),
          new Outbox(SECOND, "public", "public", "second", "true"));

  private static final long RECORD_BYTES = 8;
  private static final int CACHED_VALUES = 5;

  /**
   * A record of the WAL that a slot decodes.
   *
   * @param event null for a heartbeat
   */
  record Change(long lsn, Event event, long position, Publication publication) {}

  /** A committed transaction. A slot has it until it is confirmed beyond {@code startLsn}. */
  record Commit(
      long micros,
      long startLsn,
      long endLsn,
      List<Change> changes,
      Tables tables,
      Map<Long, Sequence> sequences) {}

  /** A copy of the server's files. Its slot is null if it has none. */
  record Copy(List<Commit> commits, Long slot) {}

  enum Standby {
    NONE,
    /** It takes the slot over, but the stream can be ahead of it. */
    ASYNCHRONOUS,
    /** As with {@code synchronized_standby_slots}. */
    AHEAD_OF_STREAM,
    /** A commit is streamed at once, but stays invisible until this standby has it. */
    SYNCHRONOUS
  }

  /** What the publication has of the outboxes. */
  enum Publication {
    EVERYTHING,
    SOME_COLUMNS,
    NOTHING
  }

  /** What keeps a valid slot from delivering. */
  enum Obstacle {
    NONE,
    /** The stream returns nothing, without any error. */
    STALL,
    UNKNOWN_ERROR,
    OTHER_READER
  }

  /** A transaction. It locks an outbox from its first insert until it {@linkplain #end ends}. */
  final class Transaction {
    final String name = "writer " + ++transactions;
    private final List<Change> changes = new ArrayList<>();

    /** Whether its rows move without a check, as above {@code READ COMMITTED}. */
    boolean movesAlways;

    /** Whether it commits without waiting for the disk, so that a crash can undo it. */
    boolean isAsynchronous;

    void write(Event event) {
      insert(event, draw(event.outbox()), publication);
    }

    /**
     * Adds a row with an old position that never passes the slot, as an attached partition does.
     */
    void load(Event event) {
      insert(event, -event.number(), Publication.NOTHING);
    }

    /** The trigger {@code outbox_keep} inserts the row again, which the stream shows too. */
    void delete(Event event) {
      Change insert =
          changes.stream().filter(each -> event.equals(each.event)).findFirst().orElseThrow();
      insert(event, insert.position, publication);
    }

    private void insert(Event event, long position, Publication published) {
      writers.add(this);
      changes.add(new Change(append(), event, position, published));
    }

    boolean hasLocked(long outbox) {
      return changes.stream().anyMatch(change -> change.event.outbox() == outbox);
    }

    /** Writes the commit, but does not {@link #end}. */
    Commit commit() {
      Tables after = tables().copy();
      Map<Event, Long> firstPositions = new LinkedHashMap<>();
      changes.forEach(change -> firstPositions.put(change.event, change.position));
      boolean moves =
          defect != Defect.NEVER_MOVES_A_ROW
              && (movesAlways || changes.stream().anyMatch(this::isOvertaken));
      firstPositions.forEach((event, first) ->
          after.pending.put(
              new RowKey(event.outbox(), moves ? draw(event.outbox()) : first, event.rowId()),
              new Tables.OutboxRow(event, event.payload(), first, endOfWal)));
      return MemoryServer.this.commit(changes, after, isAsynchronous);
    }

    /** As the trigger {@code outbox_order}. */
    private boolean isOvertaken(Change change) {
      return tables().pending.entrySet().stream()
          .anyMatch(row ->
              row.getKey().position() > change.position
                  && row.getValue().event().aggregate().equals(change.event.aggregate()));
    }

    /** Releases its locks. Without a commit, this is a rollback. */
    void end() {
      writers.remove(this);
    }
  }

  final Defect defect;
  final Standby standby;
  final TableLocks locks = new TableLocks();
  final List<MemoryReaderLock> readerLocks = new ArrayList<>();

  /** The transactions that have locked an outbox. */
  final Set<Transaction> writers = new LinkedHashSet<>();

  /** The start LSNs of the commits that the slot can deliver, but that no query sees yet. */
  final Set<Long> invisible = new HashSet<>();

  /** Whether a trigger keeps the rows that the relay tries to settle. */
  boolean keepsRows;

  Publication publication = Publication.EVERYTHING;
  Obstacle obstacle = Obstacle.NONE;
  String reportedObstacle;

  /** How many changes the stream drops, how many it delays, and how many it repeats. */
  int disturbedPercent;

  /** The connection that has the reader's advisory lock, or null. */
  MemoryStore tableReader;

  /** Null while the slot is idle. */
  MemoryStream slotReader;

  private final LongSupplier clock;
  private final Map<Long, Sequence> sequences = new HashMap<>();

  /** How many values of each sequence the writers have cached. */
  private final Map<Long, Integer> cached = new HashMap<>();

  private List<Commit> commits = new ArrayList<>();
  private long endOfWal;
  private long flushedLsn;
  private long standbyLsn;
  private long transactions;
  private int starts;
  private Long slot;
  private Long slotOnDisk;
  private Long standbySlot;

  MemoryServer(LongSupplier clock, Standby standby, Defect defect) {
    this.clock = clock;
    this.standby = standby;
    this.defect = defect;
    OUTBOXES.forEach(outbox -> sequences.put(outbox.oid(), new Sequence(Long.MIN_VALUE, 0, true)));
    commit(List.of(), new Tables(), false);
    createSlot();
    rebuildStandby();
  }

  long micros() {
    return clock.getAsLong();
  }

  private long append() {
    endOfWal += RECORD_BYTES;
    return endOfWal - RECORD_BYTES;
  }

  private Commit commit(List<Change> changes, Tables after, boolean isAsynchronous) {
    commits.add(new Commit(micros(), append(), endOfWal, changes, after, Map.copyOf(sequences)));
    if (!isAsynchronous) {
      flush();
    }
    return commits.getLast();
  }

  Transaction begin() {
    return new Transaction();
  }

  /** Changes tables that are not published, in a transaction of its own. */
  void update(Consumer<Tables> update) {
    updateAsynchronously(update);
    flush();
  }

  void updateAsynchronously(Consumer<Tables> update) {
    Tables after = tables().copy();
    update.accept(after);
    commit(List.of(), after, true);
  }

  void writeHeartbeat() {
    commit(List.of(new Change(append(), null, 0, Publication.EVERYTHING)), tables(), false);
  }

  Tables tables() {
    return commits.getLast().tables;
  }

  /** As {@code outbox_settle_rows}, which leaves out the held rows. */
  void settle(RowKey key, Tables tables) {
    if (defect == Defect.SETTLES_BY_THE_ID_ALONE) {
      tables.pending.keySet().removeIf(row -> row.id().equals(key.id()) && tables.isWaiting(row));
    }
    boolean isKept = keepsRows || locks.isLocked(TableLocks.Table.of(key.outbox()));
    if (!tables.pending.containsKey(key) || (!isKept && !tables.held.containsKey(key))) {
      tables.pending.remove(key);
      tables.unsettled.remove(key);
    } else if (tables.isWaiting(key) && defect != Defect.FORGETS_A_ROW_THAT_A_TRIGGER_KEEPS) {
      tables.unsettled.add(key);
    }
  }

  /** As {@code outbox_settle_listed}. */
  void settleListed(RowKey key, Tables tables) {
    tables.held.remove(key);
    settle(key, tables);
  }

  Sequence sequence(long outbox) {
    return sequences.get(outbox);
  }

  private long draw(long outbox) {
    if (cached.getOrDefault(outbox, 0) == 0) {
      Sequence before = sequence(outbox);
      int values = before.isOrdered() ? 1 : CACHED_VALUES;
      long last = Math.max(0, before.lastDrawn()) + values;
      sequences.put(outbox, new Sequence(last, before.basis(), before.isOrdered()));
      cached.put(outbox, values);
    }
    return sequence(outbox).lastDrawn() - cached.merge(outbox, -1, Integer::sum);
  }

  /** As {@code ALTER SEQUENCE}. Call it only while the outbox has no writers. */
  void alterSequence(long outbox, long lastDrawn, boolean isOrdered) {
    sequences.put(outbox, new Sequence(lastDrawn, sequence(outbox).basis() + 1, isOrdered));
    cached.remove(outbox);
    update(tables -> {});
  }

  void flush() {
    flushedLsn = commits.getLast().endLsn;
  }

  boolean isFlushed() {
    return flushedLsn == commits.getLast().endLsn;
  }

  long flushedLsn() {
    return flushedLsn;
  }

  /** Connections and open transactions end when this changes. */
  int starts() {
    return starts;
  }

  /** The slot's confirmed LSN, or null if there is no slot. */
  Long slot() {
    return slot;
  }

  /** The transactions that a stream at this LSN can decode now. */
  List<Commit> streamedFrom(long lsn) {
    long end = standby == Standby.AHEAD_OF_STREAM ? standbyLsn : flushedLsn;
    return commits.subList(indexAt(lsn), commits.size()).stream()
        .takeWhile(commit -> commit.endLsn <= end)
        .toList();
  }

  /** Returns the index of the first commit that starts at or after an LSN. */
  private int indexAt(long lsn) {
    int first = commits.size();
    while (first > 0 && commits.get(first - 1).startLsn >= lsn) {
      first--;
    }
    return first;
  }

  void confirm(long lsn) {
    slot = Math.max(slot, lsn);
  }

  boolean isStreamable() {
    return slot != null && publication == Publication.EVERYTHING;
  }

  boolean isSlotIdle() {
    return slot != null && slotReader == null && obstacle != Obstacle.OTHER_READER;
  }

  void dropSlot() {
    slot = null;
    slotOnDisk = null;
    standbySlot = null;
    slotReader = null;
  }

  void createSlot() {
    update(tables -> {}); // a new slot starts after a record of its own
    slot = flushedLsn;
    slotOnDisk = slot;
  }

  void checkpoint() {
    flush();
    slotOnDisk = slot;
  }

  boolean isOnStandby(long lsn) {
    return standby == Standby.NONE || standbyLsn >= lsn;
  }

  /** Sends the standby some of the flushed commits that it lacks. */
  void replicate(int mostCommits) {
    int last = Math.min(indexAt(standbyLsn) - 1 + mostCommits, commits.size() - 1);
    standbyLsn = Math.min(flushedLsn, commits.get(last).endLsn);
  }

  /** Lets the last commit wait as long as a writer's does. */
  void awaitSynchronousStandby() {
    standbyLsn = standby == Standby.SYNCHRONOUS ? flushedLsn : standbyLsn;
  }

  void synchronizeSlot() {
    if (slot != null && slot <= standbyLsn) {
      standbySlot = slot;
    }
  }

  /**
   * Undoes what is not flushed, and returns the slot to the last checkpoint. The restart makes all
   * other commits visible, so a synchronous standby is assumed to get them first.
   */
  void crash() {
    startFrom(backUp());
    awaitSynchronousStandby();
  }

  void promoteStandby() {
    restore(new Copy(List.copyOf(commits.subList(0, indexAt(standbyLsn))), standbySlot));
  }

  Copy backUp() {
    return new Copy(List.copyOf(commits.subList(0, indexAt(flushedLsn))), slotOnDisk);
  }

  /** From a storage snapshot, which nothing marks as a restored one. */
  void restore(Copy copy) {
    startFrom(copy);
    rebuildStandby();
  }

  /** The LSNs and positions after the copy's last commit are used again. */
  private void startFrom(Copy copy) {
    starts++;
    invisible.clear();
    writers.clear();
    cached.clear();
    commits = new ArrayList<>(copy.commits);
    sequences.putAll(commits.getLast().sequences);
    flush();
    endOfWal = flushedLsn;
    slot = copy.slot;
    slotOnDisk = slot;
    slotReader = null;
  }

  private void rebuildStandby() {
    standbyLsn = flushedLsn;
    standbySlot = slot;
  }
}
