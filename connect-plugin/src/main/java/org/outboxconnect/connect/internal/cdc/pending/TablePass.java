package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/** Reads the waiting rows of all outboxes up to their baselines, one outbox after the other. */
final class TablePass {

  private final CdcStore store;
  private final Ticker ticker;
  private final List<TableRows> tables;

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
    List<SourceRecord> events = new ArrayList<>();
    for (TableRows table : tables) {
      if (table.isInPass() && events.isEmpty()) {
        var unused = store.runUnlessLocked(() -> events.addAll(table.next(offset)));
      }
    }
    if (events.isEmpty() && tables.stream().anyMatch(TableRows::hasFoundRows)) {
      ticker.sleep(5); // The rows wait for a standby.
    }
    return events;
  }
}
