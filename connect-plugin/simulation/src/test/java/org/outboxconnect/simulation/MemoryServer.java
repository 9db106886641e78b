package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;

/** PostgreSQL in memory: a WAL, the tables, one slot, and optionally a standby. */
final class MemoryServer {

  private static final long RECORD_BYTES = 8;
  static final OutboxName OUTBOX = new OutboxName("public", "public", "outbox");

  /**
   * A record of the WAL that a slot decodes.
   *
   * @param event null for a heartbeat
   * @param relation null if the slot leaves the change out
   */
  record Change(long lsn, Event event, Wire.Relation relation) {}

  /** A committed transaction. A slot has it until it is confirmed beyond {@code startLsn}. */
  record Commit(
      long id, long micros, long startLsn, long endLsn, List<Change> changes, Tables tables) {

    boolean hasIdentityOf(Position position) {
      return id == position.transactionId() && micros == position.commitMicros();
    }
  }

  record SlotState(long confirmedLsn) {}

  /** A copy of the server's files. Its slot is null if it has none. */
  record Copy(List<Commit> commits, SlotState slot) {}

  enum Standby {
    NONE,
    /** It takes the slot over, but the slot's reader can be ahead of it. */
    ASYNCHRONOUS,
    /** As with {@code synchronized_standby_slots}. */
    AHEAD_OF_READER
  }

  /** What keeps a valid slot from delivering. */
  enum Obstacle {
    NONE,
    /** The stream returns nothing, without any error. */
    STALL,
    UNKNOWN_ERROR,
    OTHER_READER
  }

  /** An open transaction. */
  final class Transaction {
    private final long id = ++lastTransactionId;
    private final List<Change> changes = new ArrayList<>();

    /** Whether the slot misses its rows, without any sign in the catalog. */
    boolean isMissed;

    /** Whether its rows move without a check, as above {@code READ COMMITTED}. */
    boolean movesAlways;

    /** Whether it deletes its rows again, so that their events exist only in the WAL. */
    boolean deletesRows;

    long id() {
      return id;
    }

    /** A real transaction can have a position before it has an ID. */
    PendingStore.Writer asWriter() {
      boolean hasId = changes.size() > 1 || !open.containsKey(this);
      return new PendingStore.Writer("writer " + id, hasId ? id : 0, false);
    }

    private void insert(long lsn, Event event) {
      lastPosition = Math.max(lastPosition, event.number());
      Wire.Relation relation =
          tables().isPublished
              ? Wire.Relation.OUTBOX
              : tables().hasPartialColumns ? Wire.Relation.PARTIAL_OUTBOX : null;
      changes.add(new Change(lsn, event, isMissed ? null : relation));
    }

    void write(Event event) {
      insert(append(), event);
    }

    /** Inserts rows that share an LSN, as {@code COPY} does. */
    void copy(List<Event> events) {
      long lsn = append();
      events.forEach(event -> insert(lsn, event));
    }

    void writeHeartbeat() {
      changes.add(new Change(append(), null, Wire.Relation.HEARTBEATS));
    }

    Commit commit() {
      return commit(tables -> {});
    }

    void rollBack() {
      open.remove(this);
    }

    /** As the trigger {@code outbox_order}. */
    private boolean isOvertaken(Event event) {
      return tables().outbox.values().stream()
          .anyMatch(row ->
              row.event().aggregate().equals(event.aggregate()) && row.position() > event.number());
    }

    Commit commit(Consumer<Tables> update) {
      open.remove(this);
      Tables after = tables().copy();
      update.accept(after);
      long start = append();
      List<Event> events = changes.stream().map(Change::event).filter(Objects::nonNull).toList();
      boolean moves =
          defect != Defect.NEVER_MOVES_A_ROW
              && (movesAlways || events.stream().anyMatch(this::isOvertaken));
      for (Event event : events) {
        long position = moves ? ++lastPosition : event.number();
        Tables.OutboxRow row = new Tables.OutboxRow(event, position, start);
        if (deletesRows) {
          after.removed.add(row);
        } else {
          after.outbox.put(event.rowId(), row);
        }
      }
      Commit commit = new Commit(id, micros(), start, endOfWal, changes, after);
      commits.add(commit);
      return commit;
    }
  }

  /** Whether the slot, the publication or the server's history has ever changed. */
  boolean hadStreamFault;

  /** Gets the acknowledged time of each heartbeat. */
  LongConsumer onHeartbeat = micros -> {};

  /** The reasons of every possible gap that was ever recorded. */
  final List<String> gapReasons = new ArrayList<>();

  /** Whether a trigger keeps the rows that the relay tries to settle. */
  boolean keepsRows;

  /** Whether the slot has missed a row without any sign in the catalog. */
  boolean hasMissedRows;

  Obstacle obstacle = Obstacle.NONE;
  String reportedObstacle;

  /** How many waiting rows make a backlog. */
  int backlogRows = Integer.MAX_VALUE;

  long lastPosition;

  /** The transactions that the slot can deliver, but that no query sees yet, by commit LSN. */
  final Map<Long, Transaction> invisible = new LinkedHashMap<>();

  /** The committed transactions that have not released their lock on the outbox. */
  final List<Transaction> locking = new ArrayList<>();

  final Set<Event> readFromTable = new HashSet<>();

  /** The connection that has the reader's advisory lock, or null. */
  MemoryStore tableReader;

  final List<MemoryReaderLock> readerLocks = new ArrayList<>();

  /** The transactions for which the creation of the slot waits; null unless it is being created. */
  private List<Transaction> awaitedBySlot;

  final Defect defect;
  final Standby standby;
  final TableLocks locks = new TableLocks();

  private final LongSupplier clock;
  private final Map<Transaction, Integer> open = new LinkedHashMap<>();
  private List<Commit> commits =
      new ArrayList<>(List.of(new Commit(0, 0, 0, RECORD_BYTES, List.of(), new Tables())));
  private long endOfWal = RECORD_BYTES;
  private long lastTransactionId;
  private int starts;
  private int timeline = 1;
  private SlotState slot = new SlotState(RECORD_BYTES);
  private SlotState slotOnDisk = slot;
  private Object slotReader;
  private long standbyLsn = RECORD_BYTES;
  private SlotState standbySlot = slot;

  MemoryServer(LongSupplier clock, Standby standby, Defect defect) {
    this.clock = clock;
    this.standby = standby;
    this.defect = defect;
  }

  long micros() {
    return clock.getAsLong();
  }

  /** Each promotion starts a new one. */
  int timeline() {
    return timeline;
  }

  private long append() {
    endOfWal += RECORD_BYTES;
    return endOfWal - RECORD_BYTES;
  }

  Transaction begin() {
    Transaction transaction = new Transaction();
    open.put(transaction, starts);
    return transaction;
  }

  private List<Transaction> openTransactions() {
    open.values().removeIf(startsAtBegin -> startsAtBegin != starts);
    return open.keySet().stream().filter(transaction -> !transaction.changes.isEmpty()).toList();
  }

  /** Changes tables that are not published, in a transaction of its own. */
  void update(Consumer<Tables> update) {
    begin().commit(update);
  }

  Tables tables() {
    return lastCommit().tables;
  }

  private Commit lastCommit() {
    return commits.getLast();
  }

  long endOfWal() {
    return endOfWal;
  }

  long flushedLsn() {
    return lastCommit().endLsn;
  }

  /** Connections and open transactions end when this changes. */
  int starts() {
    return starts;
  }

  /** Null if there is no slot. */
  SlotState slot() {
    return slot;
  }

  /** The transactions that a slot at this LSN decodes. */
  List<Commit> commitsFrom(long lsn) {
    int first = commits.size();
    while (first > 0 && commits.get(first - 1).startLsn >= lsn) {
      first--;
    }
    return commits.subList(first, commits.size()).stream()
        .filter(commit -> !commit.changes.isEmpty())
        .toList();
  }

  /**
   * The latest that {@code restart_lsn} can be after a crash. PostgreSQL saves the slot with it.
   */
  long savedRestartLsn() {
    return slotOnDisk == null ? 0 : restartLsnOf(slotOnDisk);
  }

  private long restartLsnOf(SlotState state) {
    return commitsFrom(state.confirmedLsn).stream()
        .mapToLong(commit -> commit.changes.get(0).lsn)
        .reduce(state.confirmedLsn, Math::min);
  }

  /** The slot's reader gets the commits that end up to here. */
  long readableLsn() {
    return standby == Standby.AHEAD_OF_READER ? standbyLsn : flushedLsn();
  }

  /** Null while the slot is idle. */
  Object slotReader() {
    return slotReader;
  }

  /** Ends the previous reader's connection. */
  void giveSlotTo(Object reader) {
    slotReader = reader;
  }

  void releaseSlot(Object reader) {
    if (reader.equals(slotReader)) {
      slotReader = null;
    }
  }

  void confirm(long lsn) {
    slot = new SlotState(Math.max(slot.confirmedLsn, lsn));
  }

  /** Whether the slot exists and may be used, and its publication is right. */
  boolean isStreamable() {
    return slot != null && tables().isPublished && !tables().isDropped;
  }

  /** As {@code outbox_note_gap}. */
  void noteGap(String reason) {
    gapReasons.add(reason);
    update(tables -> tables.hasGap = true);
  }

  void dropSlot() {
    hadStreamFault = true;
    slot = null;
    slotOnDisk = null;
    standbySlot = null;
    slotReader = null;
  }

  void createSlot() {
    update(tables -> {}); // a new slot starts after a record of its own
    slot = new SlotState(endOfWal);
    slotOnDisk = slot;
  }

  void beginCreatingSlot() {
    if (slot == null && awaitedBySlot == null) {
      awaitedBySlot = writers();
    }
  }

  /** Returns whether the slot has been created. */
  boolean continueCreatingSlot() {
    if (awaitedBySlot == null || writers().stream().anyMatch(awaitedBySlot::contains)) {
      return false;
    }
    awaitedBySlot = null;
    createSlot();
    return true;
  }

  /** Another program ends the reader's connection, and moves the slot to the end of the WAL. */
  void advanceSlot() {
    hadStreamFault = true;
    slotReader = null;
    confirm(flushedLsn());
  }

  /** The transactions that hold the lock of an insert on the outbox. */
  List<Transaction> writers() {
    return Stream.concat(openTransactions().stream(), locking.stream()).toList();
  }

  PendingStore.Snapshot snapshot() {
    return new PendingStore.Snapshot(
        (int) lastTransactionId + 1,
        Stream.concat(openTransactions().stream(), invisible.values().stream())
            .map(transaction -> (int) transaction.id)
            .collect(Collectors.toSet()));
  }

  /** The pending row with this key, if queries see it. */
  Optional<Event> visibleRow(RowKey key) {
    return Optional.ofNullable(tables().outbox.get(key.id()))
        .filter(row -> !invisible.containsKey(row.commitLsn()))
        .map(Tables.OutboxRow::event)
        .filter(event -> event.number() == key.position());
  }

  /** The rows of {@code outbox_removed} that queries see. */
  Stream<Tables.OutboxRow> visibleRemovedRows() {
    return tables().removed.stream().filter(row -> !invisible.containsKey(row.commitLsn()));
  }

  void checkpoint() {
    slotOnDisk = slot;
  }

  boolean isStandbyBehind(long lsn) {
    return standby != Standby.NONE && standbyLsn < lsn;
  }

  /** Sends the standby some of the commits that it lacks. */
  void replicate(int mostCommits) {
    int last = commits.size() - 1;
    while (commits.get(last).endLsn > standbyLsn) {
      last--;
    }
    standbyLsn = commits.get(Math.min(last + mostCommits, commits.size() - 1)).endLsn;
  }

  void synchronizeSlot() {
    if (slot != null && slot.confirmedLsn <= standbyLsn) {
      standbySlot = slot;
    }
  }

  /** The slot returns to its position at the last checkpoint. */
  void crash() {
    startFrom(backUp());
  }

  void promoteStandby() {
    startFrom(
        new Copy(
            commits.stream().filter(commit -> commit.endLsn <= standbyLsn).toList(), standbySlot));
    timeline++;
    rebuildStandby();
  }

  Copy backUp() {
    return new Copy(List.copyOf(commits), slotOnDisk);
  }

  /** From a storage snapshot, which nothing marks as a restored one. */
  void restore(Copy copy) {
    startFrom(copy);
    rebuildStandby();
  }

  /** The LSNs and transaction IDs after the copy's last commit are used again. */
  private void startFrom(Copy copy) {
    starts++;
    hadStreamFault = true;
    invisible.clear();
    locking.clear();
    awaitedBySlot = null;
    commits = new ArrayList<>(copy.commits);
    endOfWal = flushedLsn();
    lastTransactionId = commits.stream().mapToLong(Commit::id).max().orElseThrow();
    slot = copy.slot;
    slotOnDisk = slot;
    slotReader = null;
  }

  private void rebuildStandby() {
    standbyLsn = flushedLsn();
    standbySlot = slot;
  }
}
