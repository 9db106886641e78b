package org.outboxconnect.connect.internal.cdc.pending;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.slot.Round;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Decides which outbox gets the next pass. Besides the stream's changes, a regular <i>look</i> at
 * the sequences asks for passes, so that no event depends on the stream. The look also advances the
 * horizons, and follows the {@link Round}.
 */
final class Outboxes {

  /** How often the closed positions are searched for a row that was loaded or unmarked. */
  private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final CdcStore store;
  private final UnsettledRows unsettled;
  private final Ticker ticker;

  /** The outbox that has waited longest for a pass comes first. */
  private final Map<Long, OutboxState> byOid = new LinkedHashMap<>();

  private final Map<String, OutboxState> byName = new HashMap<>();
  private List<Outbox> known = List.of();
  private long nextRecheckNanos;

  /** The round that begins with the next look. */
  private @Nullable Round waiting;

  private @Nullable Round running;

  Outboxes(CdcStore store, UnsettledRows unsettled, Ticker ticker) {
    this.store = store;
    this.unsettled = unsettled;
    this.ticker = ticker;
    this.nextRecheckNanos = ticker.nanos() + RECHECK_NANOS;
  }

  /** Adds and removes outboxes. One that was merely renamed keeps its state. */
  void update(List<Outbox> current) throws SQLException {
    if (current.equals(known)) {
      return;
    }
    byName.clear();
    for (Outbox outbox : current) {
      OutboxState state = byOid.get(outbox.oid());
      if (state == null || !state.outbox.filter().equals(outbox.filter())) {
        state = start(outbox);
        byOid.put(outbox.oid(), state);
      }
      state.outbox = outbox;
      byName.put(outbox.plainName(), state);
    }
    byOid.values().retainAll(Set.copyOf(byName.values()));
    known = current;
  }

  private OutboxState start(Outbox outbox) throws SQLException {
    OutboxState state = new OutboxState(outbox, ticker.nanos());
    var unused =
        store.runUnlessLocked(() -> {
          long held = store.pendingRows().heldUntil(outbox);
          state.positions.finish(
              new Positions.Scan(new long[] {Long.MIN_VALUE}, new long[] {held}, held),
              new long[0],
              held);
        });
    return state;
  }

  @Nullable OutboxState named(String table) {
    return byName.get(table);
  }

  @Nullable OutboxState withOid(long oid) {
    return byOid.get(oid);
  }

  /** Returns the due outbox that has waited longest, and moves it to the end. */
  @Nullable OutboxState takeDue() {
    long now = ticker.nanos();
    for (OutboxState state : byOid.values()) {
      if (state.isDue(now)) {
        byOid.remove(state.outbox.oid());
        byOid.put(state.outbox.oid(), state);
        return state;
      }
    }
    return null;
  }

  long nanosUntilDue() {
    long now = ticker.nanos();
    long shortest = Long.MAX_VALUE;
    for (OutboxState state : byOid.values()) {
      shortest = Math.min(shortest, state.nanosUntilDue(now));
    }
    return shortest;
  }

  /** Lets a round begin when the running one has ended. It replaces one that is still waiting. */
  void offer(Round round) {
    waiting = round;
  }

  boolean canBeginRound() {
    return waiting != null && running == null;
  }

  /** Returns the running round if it is complete, and ends it. */
  @Nullable Round takeCompleteRound() {
    Round round = running;
    if (round == null || byOid.values().stream().anyMatch(state -> state.owedUntil != null)) {
      return null;
    }
    running = null;
    return round;
  }

  /** Reads the sequences, and asks for a pass wherever an open position has been drawn. */
  void look() throws SQLException {
    boolean beginsRound = canBeginRound();
    if (beginsRound) {
      running = waiting;
      waiting = null;
      byOid.values().forEach(state -> state.owedUntil = Long.MAX_VALUE);
    }
    if (!store.runUnlessLocked(() -> lookAtSequences(beginsRound))) {
      byOid.values().forEach(state -> state.wake(ticker.nanos()));
    }
    recheck();
  }

  private void lookAtSequences(boolean beginsRound) throws SQLException {
    Map<Long, PendingStore.Sequence> sequences = store.pendingRows().sequences(known);
    long now = ticker.nanos();
    List<Outbox> written = new ArrayList<>();
    for (OutboxState state : byOid.values()) {
      PendingStore.Sequence sequence = sequences.get(state.outbox.oid());
      if (sequence == null || !state.accepts(sequence, now)) {
        state.wake(now);
        continue;
      }
      boolean hasOpenRows = state.positions.closedUntil() < sequence.lastDrawn();
      if (hasOpenRows) {
        written.add(state.outbox);
        state.wake(now);
      }
      if (beginsRound) {
        state.owedUntil =
            hasOpenRows || !state.hasCaughtUp ? Long.valueOf(sequence.lastDrawn()) : null;
      }
    }
    Map<Long, Set<String>> writers =
        written.isEmpty() ? Map.of() : store.pendingRows().writers(written);
    for (Outbox outbox : written) {
      requireNonNull(byOid.get(outbox.oid()))
          .positions
          .noteWriters(
              requireNonNull(sequences.get(outbox.oid())).lastDrawn(),
              writers.getOrDefault(outbox.oid(), Set.of()));
    }
  }

  /**
   * Examines one page of an outbox that is being checked, and opens the waiting rows' positions.
   */
  private void recheck() throws SQLException {
    if (ticker.nanos() - nextRecheckNanos >= 0) {
      nextRecheckNanos = ticker.nanos() + RECHECK_NANOS;
      byOid
          .values()
          .forEach(
              state -> state.recheckAfter = requireNonNullElse(state.recheckAfter, Long.MIN_VALUE));
    }
    for (OutboxState state : byOid.values()) {
      Long after = state.recheckAfter;
      if (after != null && state.hasCaughtUp) {
        var unused = store.runUnlessLocked(() -> recheck(state, after));
        return;
      }
    }
  }

  private void recheck(OutboxState state, long after) throws SQLException {
    Predicate<RowKey> isSent = unsettled.snapshot(after);
    PendingStore.Page page =
        store
            .pendingRows()
            .page(state.outbox, Positions.Scan.after(after), PendingStore.Content.WAITING_KEYS);
    for (PendingStore.Row row : page.rows()) {
      if (!isSent.test(row.key())) {
        state.positions.reopen(row.key().position() - 1, row.key().position());
        state.wake(ticker.nanos());
      }
    }
    state.recheckAfter = page.isComplete() ? null : Long.valueOf(page.until());
  }
}
