package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Reads one outbox's waiting rows up to its baseline from the table. It works in <i>passes</i>. A
 * pass ends when a query has found no further row.
 */
final class TableRows {

  private static final long RESCAN_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Baseline baseline;
  private final PendingStore store;
  private final SlotStore slot;
  private final UnsettledRows unsettled;
  private final Ticker ticker;
  private final PendingScan scan;
  private List<SourceRecord> found = List.of();

  /** The LSN that the standbys must reach before the found rows are sent, or 0 if it is unknown. */
  private long durableAtLsn;

  private boolean isInPass = true;
  private long nextRescanNanos;

  TableRows(Baseline baseline, CdcStore store, UnsettledRows unsettled, Ticker ticker) {
    this.baseline = baseline;
    this.store = store.pendingRows();
    this.slot = store.slot();
    this.unsettled = unsettled;
    this.ticker = ticker;
    this.scan = new PendingScan(this.store, baseline.outbox(), Long.MIN_VALUE);
    this.nextRescanNanos = ticker.nanos() + RESCAN_NANOS;
  }

  /** Whether all rows up to the baseline have been returned, and no further one can appear. */
  boolean isFinished() {
    return !isInPass && scan.isComplete(baseline.position());
  }

  boolean hasOutlivedFirstWriters() {
    return scan.completeUntil() > Long.MIN_VALUE;
  }

  /** Whether rows have been found, but not returned. */
  boolean hasFoundRows() {
    return !found.isEmpty();
  }

  boolean isInPass() {
    return isInPass;
  }

  /** Begins a pass, unless no row can be left. */
  void beginPass() {
    isInPass = !isFinished();
    if (baseline.isInfinite()
        && (scan.mayHavePassedRows() || ticker.nanos() - nextRescanNanos >= 0)) {
      // This finds rows that did not get the next position of the sequence.
      nextRescanNanos = ticker.nanos() + RESCAN_NANOS;
      scan.rewind();
    }
  }

  /** Takes the next step of the pass, and returns the events that can be sent now. */
  List<SourceRecord> next(Position offset) throws SQLException {
    if (found.isEmpty()) {
      PendingScan.Pages<PendingStore.Stored> pages =
          (after, until, skipped) -> store.read(baseline.outbox(), after, until, skipped, offset);
      found =
          scan.next(baseline.position(), this::unsettledPositions, pages).stream()
              .<SourceRecord>map(PendingStore.Stored::event)
              .toList();
      durableAtLsn = 0;
    }
    List<SourceRecord> events = List.of();
    if (!found.isEmpty() && areDurable()) {
      events = found;
      found = List.of();
    }
    isInPass = !found.isEmpty() || !scan.hasReached(baseline.position());
    return events;
  }

  private long[] unsettledPositions(long until) {
    return unsettled.positions(baseline.outbox().plainName(), until);
  }

  /** Whether the found rows would survive a crash and a failover. */
  private boolean areDurable() throws SQLException {
    if (durableAtLsn == 0) {
      durableAtLsn = store.flush(baseline.outbox());
    }
    return slot.standbyBehind(baseline.outbox().installation(), durableAtLsn).isEmpty();
  }
}
