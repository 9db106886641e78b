package org.outboxconnect.connect.internal.cdc.pending;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/** Reads the waiting rows of all outboxes up to their baselines, one outbox after the other. */
final class TablePass {

  private final CdcStore store;
  private final Ticker ticker;
  private final List<TableRows> tables;
  private @Nullable FutureTask<List<SourceRecord>> nextStep;

  TablePass(List<Baseline> baselines, CdcStore store, UnsettledRows unsettled, Ticker ticker) {
    this.store = store;
    this.ticker = ticker;
    this.tables =
        baselines.stream().map(each -> new TableRows(each, store, unsettled, ticker)).toList();
  }

  /** Whether all rows up to the baselines have been returned, and no further one can appear. */
  boolean isFinished() {
    return tables.stream().allMatch(TableRows::isFinished);
  }

  /** Whether the pass can have more rows. An instance starts with a pass. */
  boolean isRunning() {
    return tables.stream().anyMatch(TableRows::isInPass);
  }

  /** Whether all writers have ended that were open when this instance was created. */
  boolean hasOutlivedFirstWriters() {
    return tables.stream().allMatch(TableRows::hasOutlivedFirstWriters);
  }

  void begin() {
    tables.forEach(TableRows::beginPass);
  }

  /**
   * Takes the next step of the running pass, and returns the events that can be sent now. While a
   * table is locked, the pass stays where it is.
   */
  List<SourceRecord> next(Position offset) throws SQLException, InterruptedException {
    List<SourceRecord> events = nextStep == null ? step(offset) : finish(nextStep);
    nextStep = null;
    if (events.isEmpty() && tables.stream().anyMatch(TableRows::hasFoundRows)) {
      ticker.sleep(5); // The rows wait for a standby.
    }
    return events;
  }

  /**
   * Lets another thread begin the next step of a running pass, so that the database reads while
   * Connect sends. The last events must already count as unsettled, and the next call must be to
   * {@link #next}.
   */
  void readAhead(Position offset, Executor thread) {
    if (isRunning()) {
      FutureTask<List<SourceRecord>> ahead = new FutureTask<>(() -> step(offset));
      nextStep = ahead;
      thread.execute(ahead);
    }
  }

  private List<SourceRecord> step(Position offset) throws SQLException {
    List<SourceRecord> events = new ArrayList<>();
    for (TableRows table : tables) {
      if (table.isInPass() && events.isEmpty()) {
        var unused = store.runUnlessLocked(() -> events.addAll(table.next(offset)));
      }
    }
    return events;
  }

  private static List<SourceRecord> finish(FutureTask<List<SourceRecord>> step)
      throws SQLException, InterruptedException {
    step.run(); // This does nothing if the other thread has begun.
    try {
      return step.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SQLException sql) {
        throw sql;
      } else if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw (RuntimeException) requireNonNull(e.getCause());
    }
  }
}
