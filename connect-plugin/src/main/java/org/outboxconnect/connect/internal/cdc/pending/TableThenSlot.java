package org.outboxconnect.connect.internal.cdc.pending;

import static org.outboxconnect.connect.internal.cdc.pending.SuppliedChanges.eventsOf;
import static org.outboxconnect.connect.internal.cdc.pending.SuppliedChanges.keysOf;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.LongStream;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.read.FilteredStream;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Turns the waiting rows up to the baselines and the slot's changes into one ordered sequence.
 *
 * <p>The changes of a batch wait in a buffer for three steps:
 *
 * <ol>
 *   <li>While a row up to a baseline can still appear, a pass over the tables sends such rows
 *       first. The pass begins when the batch's transactions are visible.
 *   <li>If an event could overtake a row that the slot has not delivered, more changes are read,
 *       until that row has arrived or is known to be missed. A missed row ends the session, and the
 *       next one gets new baselines.
 *   <li>Changes up to a baseline are dropped if the table has supplied their events.
 * </ol>
 *
 * <p>An infinite baseline lets the table supply all rows, with or without a stream; see {@link
 * Bypass}. A second slot on the same tables has no baselines, so all of its changes pass.
 */
public final class TableThenSlot implements Records {

  /**
   * The limits of the buffer. At a limit, the slot's order stands, because a healthy slot has to
   * keep the order of commits. A missed row is then sent later.
   */
  private static final int MAX_BUFFERED = 8_192;

  private static final long MAX_BUFFERED_BYTES = 32 << 20;

  private enum Step {
    READ_SLOT,
    AWAIT_COMMITS,
    READ_TABLES
  }

  /** How long a session without a stream waits after a pass that has found no row. */
  private static final long IDLE_MILLIS = 50;

  private final Bypass bypass;
  private final boolean isShard;
  private final CdcStore store;
  private final @Nullable FilteredStream slot;
  private final UnsettledRows unsettled;
  private final ChangeInspector inspector = new ChangeInspector();
  private final TableHeartbeats heartbeats;
  private final Duration sweepInterval;
  private final Ticker ticker;

  /** The number of buffered changes from which the slot probably has more. */
  private final int backlogBatch;

  private final List<SourceRecord> buffer = new ArrayList<>();
  private final Map<String, MissedRows> missed = new LinkedHashMap<>();
  private List<Baseline> baselines;
  private TablePass pass;
  private SuppliedChanges supplied;
  private Step step;
  private Position previous;
  private boolean hasFoundRows;
  private long streamedLsn;
  private long nextSweepNanos;
  private @Nullable Long checkedPublication;

  public TableThenSlot(
      Bypass bypass,
      @Nullable FilteredStream slot,
      CdcStore store,
      UnsettledRows unsettled,
      CdcConfig config,
      Ticker ticker)
      throws SQLException {
    this.bypass = bypass;
    this.isShard = store.isShard();
    this.store = store;
    this.slot = slot;
    this.unsettled = unsettled;
    this.heartbeats = new TableHeartbeats(store.slot(), config, ticker);
    this.sweepInterval = config.heartbeatInterval();
    this.ticker = ticker;
    this.backlogBatch = config.batchRecords() / 4;
    this.previous =
        slot == null ? Position.NONE.from(TableHeartbeats.origin(config)) : slot.start();
    this.nextSweepNanos = ticker.nanos();
    startAtBaselines();
  }

  /** Begins to read the tables up to the current baselines, before any buffered change is sent. */
  private void startAtBaselines() {
    baselines = bypass.baselines();
    pass = new TablePass(baselines, store, unsettled, ticker);
    supplied = new SuppliedChanges(baselines, store, unsettled);
    step = Step.AWAIT_COMMITS;
    missed.clear();
    for (Baseline baseline : baselines) {
      String name = baseline.outbox().plainName();
      if (!baseline.isInfinite()) {
        missed.put(name, new MissedRows(baseline, store, until -> read(name, until), ticker));
      }
    }
  }

  @Override
  public List<SourceRecord> next(Set<String> outboxes) throws SQLException, InterruptedException {
    if (bypass.mayBeOutdated()) {
      var unused = store.runUnlessLocked(bypass::verify);
    }
    if (step == Step.READ_SLOT) {
      readSlot(outboxes);
      step = Step.AWAIT_COMMITS;
    }
    if (step == Step.AWAIT_COMMITS) {
      if (!isPublicationUnchanged() || !areCommitsVisible()) {
        ticker.sleep(1);
        return List.of();
      }
      // Under exactly-once, such a heartbeat must not replace the stream's offset.
      heartbeats.beforePass(bypass.isAheadOfStream() && (slot == null || bypass.isPossible()));
      pass.begin();
      hasFoundRows = false;
      step = Step.READ_TABLES;
    }
    List<SourceRecord> rows = pass.next(previous);
    hasFoundRows |= !rows.isEmpty();
    if (!rows.isEmpty() || pass.isRunning()) {
      return rows;
    }
    Optional<SourceRecord> heartbeat = heartbeats.afterPass();
    if (heartbeat.isPresent()) {
      previous = Position.of(heartbeat.get());
      return List.of(heartbeat.get());
    }
    step = Step.READ_SLOT;
    return nextChanges();
  }

  private List<SourceRecord> nextChanges() throws SQLException {
    int count = countToSend();
    var unused = store.runUnlessLocked(() -> searchMissedRows(count == buffer.size()));
    long lastCommitMicros =
        buffer.isEmpty() ? 0 : Position.of(buffer.get(buffer.size() - 1)).commitMicros();
    List<SourceRecord> changes = mustReadAhead() ? List.of() : take(count);
    Optional<Lateness.Written> late = bypass.lateness.lateHeartbeat();
    if (late.isPresent()) {
      unused = store.runUnlessLocked(() -> bypass.streamIsLate(late.get().afterLsn()));
    } else if (lastCommitMicros != 0 && bypass.awaitsStream()) {
      unused =
          store.runUnlessLocked(
              () -> bypass.streamed(lastCommitMicros, pass.hasOutlivedFirstWriters()));
    }
    if (!bypass.baselines().equals(baselines)) {
      startAtBaselines();
    }
    return changes;
  }

  /**
   * Reads the next page on another thread, if these records, which were just queued, are a page.
   */
  public void readAheadAfter(List<SourceRecord> queued, Executor thread) {
    if (!queued.isEmpty()
        && queued.get(0) instanceof CdcEvent event
        && event.source() == CdcEvent.Source.TABLE) {
      pass.readAhead(previous, thread);
    }
  }

  /** Whether all writers have ended that were open when the baselines came into use. */
  public boolean hasOutlivedFirstWriters() {
    return pass.hasOutlivedFirstWriters();
  }

  /**
   * Returns how many of the buffered changes are sent now. Concurrent writers leave gaps at the end
   * of nearly every batch of a backlog. The next batch usually fills them, so the changes from the
   * first gap on wait for it, which saves a query.
   */
  private int countToSend() {
    if (buffer.size() < backlogBatch) {
      return buffer.size();
    }
    Map<String, Long> completeUntil = new HashMap<>();
    missed.forEach((name, rows) -> completeUntil.put(name, rows.completeUntil()));
    int beforeGap = 0;
    for (SourceRecord change : buffer) {
      RowKey key = CdcEvent.rowKeyOf(change);
      if (key != null
          && key.position() > completeUntil.getOrDefault(key.outbox(), Long.MAX_VALUE)) {
        break;
      }
      beforeGap++;
    }
    return 2 * beforeGap > buffer.size() ? beforeGap : buffer.size();
  }

  private void readSlot(Set<String> outboxes) throws SQLException, InterruptedException {
    if (slot == null) {
      ticker.sleep(hasFoundRows ? 0 : IDLE_MILLIS);
      return;
    }
    long start = ticker.nanos();
    FilteredStream.Batch batch = slot.poll(outboxes);
    long waitedNanos = ticker.nanos() - start;
    List<SourceRecord> changes = batch.records();
    for (SourceRecord change : changes) {
      streamedLsn = Math.max(streamedLsn, Position.of(change).lsn());
    }
    buffer.addAll(changes);
    List<CdcEvent> delivered = supplied.provenByOffset(batch.delivered());
    unsettled.addAcknowledged(delivered);
    missed.forEach((name, rows) -> {
      rows.arrived(keysOf(eventsOf(name, delivered)));
      rows.arrived(keysOf(eventsOf(name, changes)));
    });
    bypass.lateness.polled(waitedNanos, streamedLsn);
  }

  /**
   * Throws if a change of the publication has made a baseline void. Returns false if that cannot be
   * checked, because a table is locked.
   */
  private boolean isPublicationUnchanged() throws SQLException {
    if (slot == null || buffer.isEmpty() || isCompleteWithoutQuery(slot)) {
      return true;
    }
    long version = slot.moment().publishedTables();
    if (checkedPublication != null && checkedPublication == version) {
      return true;
    }
    return store.runUnlessLocked(() -> {
      // The registration finds the outboxes of a schema that has just joined the publication.
      if (store.register().streamFault() != null
          || !store.pendingRows().baselines(true).equals(baselines)) {
        throw new RetriableException("The publication or the slot has changed");
      }
      checkedPublication = version;
      if (bypass.isPartlyOn()) {
        startAtBaselines(); // The slot may lack rows of the writers that are open now.
      }
    });
  }

  /**
   * Whether the buffer can be sent without asking the server about the publication, because a row
   * that the server has left out would have caused a gap in the positions. That reasoning fails for
   * a shard, whose positions include other shards' rows, and for a change that the reader drops.
   */
  private boolean isCompleteWithoutQuery(FilteredStream stream) {
    return checkedPublication != null
        && !isShard
        && !stream.mayHaveDroppedChanges()
        && buffer.stream().allMatch(this::followsWithoutGap);
  }

  private boolean followsWithoutGap(SourceRecord record) {
    RowKey key = CdcEvent.rowKeyOf(record);
    MissedRows rows = key == null ? null : missed.get(key.outbox());
    return rows != null && rows.hasNoGap();
  }

  /**
   * Whether the tables show all buffered transactions, as far as that matters. The slot can deliver
   * a transaction while its commit still waits for a synchronous standby.
   */
  private boolean areCommitsVisible() throws SQLException {
    if (buffer.isEmpty()
        || (pass.isFinished() && buffer.stream().noneMatch(supplied::isUpToBaseline))) {
      return true;
    }
    PendingStore.Snapshot snapshot = store.pendingRows().snapshot();
    return buffer.stream()
        .mapToLong(change -> Position.of(change).transactionId())
        .allMatch(id -> id == 0 || snapshot.hasEnded(id));
  }

  private void searchMissedRows(boolean mustLookUpGaps) throws SQLException {
    boolean isSweepDue = ticker.nanos() - nextSweepNanos >= 0;
    if (isSweepDue) {
      nextSweepNanos = ticker.nanos() + sweepInterval.toNanos();
    }
    for (MissedRows rows : missed.values()) {
      Optional<RowKey> lost = rows.missedBefore(streamedLsn);
      if (lost.isPresent()) {
        store.pendingRows().baselines(false);
        throw new RetriableException(
            "The slot has missed event [%s] of %s, so the pending rows are read from the table"
                .formatted(lost.get().id(), lost.get().outbox()));
      } else if (mustLookUpGaps && !buffer.isEmpty()) {
        rows.lookUpGaps();
      }
      if (isSweepDue) {
        rows.sweep(pass.isFinished());
      }
    }
  }

  private boolean mustReadAhead() {
    return missed.entrySet().stream()
            .anyMatch(each -> each.getValue().couldOvertake(eventsOf(each.getKey(), buffer)))
        && buffer.size() < MAX_BUFFERED
        && buffer.stream().mapToLong(inspector::size).sum() < MAX_BUFFERED_BYTES;
  }

  private List<SourceRecord> take(int count) throws SQLException {
    List<SourceRecord> records = new ArrayList<>(buffer.subList(0, count));
    supplied.removeFrom(records);
    buffer.subList(0, count).clear();
    if (!records.isEmpty()) {
      previous = Position.of(records.get(records.size() - 1));
    }
    return records;
  }

  /** The first positions of the rows that are buffered, in flight or acknowledged. */
  private long[] read(String outbox, long until) {
    LongStream buffered = keysOf(eventsOf(outbox, buffer)).stream().mapToLong(RowKey::position);
    return LongStream.concat(
            buffered.filter(position -> position <= until),
            LongStream.of(unsettled.positions(outbox, until)))
        .toArray();
  }

  @Override
  public Position previous() {
    return previous;
  }

  @Override
  public List<Baseline> baselines() {
    return baselines;
  }
}
