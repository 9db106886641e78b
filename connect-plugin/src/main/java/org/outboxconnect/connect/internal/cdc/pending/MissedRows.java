package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Notices a row of one outbox that the slot has missed, whatever the cause.
 *
 * <p>A row is <i>expected</i> if it is visible and waiting, but has not arrived through the slot.
 * Usually its transaction merely comes later in the slot. Once the slot has delivered a change that
 * was written after the row was found, the row has been missed.
 *
 * <p>Two searches find such rows. Before events are sent, the gaps in their positions are looked
 * up, so that no event overtakes a missed one of its aggregate. With each heartbeat, the
 * <i>sweep</i> looks at the newest rows, and every ten minutes it reads through the whole table.
 */
final class MissedRows {

  /**
   * The limit of the expected rows. At this limit, the searches pause until some have arrived. A
   * missed row is then found later, and can be overtaken.
   */
  private static final int MAX_EXPECTED = 10_000;

  private static final long FULL_SWEEP_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Expected(String aggregatePrefix, long committedBeforeLsn) {}

  private final Baseline baseline;
  private final PendingStore store;
  private final SlotStore slot;
  private final PendingScan.Known known;
  private final Ticker ticker;
  private final PendingScan scan;

  /** The expected rows, in the order in which they were found. */
  private final Map<RowKey, Expected> expected = new LinkedHashMap<>();

  private long highestArrived = Long.MIN_VALUE;
  private boolean isLastArrivalNew;
  private long fullSweepAfter = Long.MIN_VALUE;
  private long nextFullSweepNanos;

  MissedRows(Baseline baseline, CdcStore store, PendingScan.Known known, Ticker ticker) {
    this.baseline = baseline;
    this.store = store.pendingRows();
    this.slot = store.slot();
    this.known = known;
    this.ticker = ticker;
    this.scan = new PendingScan(this.store, baseline.outbox(), baseline.position());
    this.nextFullSweepNanos = ticker.nanos() + FULL_SWEEP_NANOS;
  }

  /** Notes rows that the slot has delivered. */
  void arrived(List<RowKey> keys) {
    if (!expected.isEmpty()) {
      keys.forEach(expected::remove);
    }
    long[] positions = keys.stream().mapToLong(RowKey::position).sorted().toArray();
    if (positions.length > 0) {
      isLastArrivalNew = !scan.isComplete(positions[0]);
      highestArrived = Math.max(highestArrived, positions[positions.length - 1]);
      scan.pass(positions);
    }
  }

  /**
   * Whether the positions alone prove that the slot has missed no row before the rows that have
   * arrived last. They prove nothing if they repeat, as after a reset of the sequence.
   */
  boolean hasNoGap() {
    return isLastArrivalNew && expected.isEmpty() && scan.isComplete(highestArrived);
  }

  /** The position up to which each row has arrived or is expected. */
  long completeUntil() {
    return scan.completeUntil();
  }

  /** Looks up the gaps below the rows that have arrived. Without a gap, it needs no query. */
  void lookUpGaps() throws SQLException {
    boolean isDone = scan.isComplete(highestArrived);
    while (!isDone && expected.size() < MAX_EXPECTED) {
      expect(scan.next(highestArrived, known, this::page));
      isDone = scan.hasReached(Math.min(highestArrived, scan.lastPosition()));
    }
  }

  /**
   * Examines one page of the newest rows, and one page of the whole table if that is due.
   *
   * @param isTableRead whether all rows up to the baseline have been read from the table
   */
  void sweep(boolean isTableRead) throws SQLException {
    if (expected.size() >= MAX_EXPECTED) {
      return;
    }
    expect(scan.next(Long.MAX_VALUE, known, this::page));
    if (isTableRead && ticker.nanos() - nextFullSweepNanos >= 0) {
      PendingStore.Page<PendingStore.Row> page =
          PendingScan.unknownRows(fullSweepAfter, Long.MAX_VALUE, known, this::page);
      expect(page.rows());
      fullSweepAfter = page.until();
      if (page.until() == Long.MAX_VALUE) {
        fullSweepAfter = Long.MIN_VALUE;
        nextFullSweepNanos = ticker.nanos() + FULL_SWEEP_NANOS;
      }
    }
  }

  private PendingStore.Page<PendingStore.Row> page(long after, long until, long[] skipped)
      throws SQLException {
    return store.page(baseline.outbox(), after, until, skipped);
  }

  private void expect(List<PendingStore.Row> rows) throws SQLException {
    long endOfWal = rows.isEmpty() ? 0 : slot.endOfWal();
    rows.forEach(
        row -> expected.putIfAbsent(row.key(), new Expected(row.aggregatePrefix(), endOfWal)));
  }

  /**
   * Whether an expected row has the aggregate of one of these events. Their positions cannot tell
   * which comes first, because the slot does not show whether an event's row has moved.
   */
  boolean couldOvertake(List<CdcEvent> events) {
    if (expected.isEmpty()) {
      return false;
    }
    Set<String> aggregates =
        expected.values().stream().map(Expected::aggregatePrefix).collect(Collectors.toSet());
    return events.stream().anyMatch(event -> aggregates.contains(prefixOf(event.aggregateId())));
  }

  private static String prefixOf(String id) {
    int codePoints = Math.min(id.codePointCount(0, id.length()), PendingStore.AGGREGATE_PREFIX);
    return id.substring(0, id.offsetByCodePoints(0, codePoints));
  }

  /**
   * Returns a row that the slot has missed, and forgets the expected rows that need not be sent any
   * more.
   *
   * @param streamedLsn the highest LSN of a change that the slot has delivered
   */
  Optional<RowKey> missedBefore(long streamedLsn) throws SQLException {
    List<RowKey> overdue =
        expected.entrySet().stream()
            .takeWhile(row -> row.getValue().committedBeforeLsn <= streamedLsn)
            .map(Map.Entry::getKey)
            .toList();
    if (overdue.isEmpty()) {
      return Optional.empty();
    }
    // A row is settled before the task forgets it, so the task's own list has to be read first.
    Set<Long> read =
        LongStream.of(known.positions(Long.MAX_VALUE)).boxed().collect(Collectors.toSet());
    List<PendingStore.RowState> states = store.states(baseline.outbox(), overdue);
    for (int i = 0; i < overdue.size(); i++) {
      RowKey key = overdue.get(i);
      if (states.get(i).isWaiting() && !read.contains(key.position())) {
        return Optional.of(key);
      }
      expected.remove(key);
    }
    return Optional.empty();
  }
}
