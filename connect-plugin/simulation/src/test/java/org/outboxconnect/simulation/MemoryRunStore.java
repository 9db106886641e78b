package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** The runs of a {@link MemoryServer}. */
record MemoryRunStore(MemoryStore store) implements RunStore {
  @Override
  public void note(RunOffset.Numbered last) throws SQLException {
    store.using().update(tables -> tables.lastNumbers.put(last.run(), last.number()));
  }

  @Override
  public long record(RunOffset.Numbered last, List<Rows> rows) throws SQLException {
    MemoryServer server = store.using();
    server.update(tables -> {
      tables.lastNumbers.put(last.run(), last.number());
      tables.latestRun = last.run();
      rows.forEach(each -> tables.runRows.add(new Tables.RunRows(last.run(), each)));
    });
    server.awaitSynchronousStandby();
    store.schedule.note("record the numbers up to " + last.number());
    return server.flushedLsn();
  }

  @Override
  public boolean resume(RunOffset.Numbered committed) throws SQLException {
    MemoryServer server = store.using(Table.REGISTRY, Table.HELD);
    store.schedule.note("resume at " + committed.number());
    server.update(tables -> {
      tables.runRows.stream()
          .filter(recorded -> isCovered(recorded, committed))
          .forEach(recorded -> settle(recorded, committed.number(), tables));
      tables.runRows.removeIf(recorded -> recorded.run().equals(committed.run()));
    });
    return server.tables().lastNumbers.getOrDefault(committed.run(), -1L) >= committed.number();
  }

  private void settle(Tables.RunRows recorded, long lastNumber, Tables tables) {
    Rows rows = recorded.rows();
    boolean isWhole = store.server.defect == Defect.RESUMES_AFTER_A_WHOLE_BATCH;
    long taken = (isWhole ? rows.lastNumber() : lastNumber) - recorded.firstNumber() + 1;
    for (RowKey key : rows.keys().stream().limit(taken).toList()) {
      if (tables.pending.containsKey(key)) {
        store.schedule.note(
            "resuming settles %s of %s batch %s a slot"
                .formatted(
                    rows.areHeld() ? "a held row" : "a row",
                    taken < rows.keys().size() ? "a split" : "a whole",
                    store.server.slot() == null ? "without" : "with"));
      }
      if (rows.areHeld()) {
        store.server.settleListed(key, tables);
      } else {
        store.server.settle(key, tables);
      }
    }
  }

  @Override
  public void forget(RunOffset.Numbered settled) throws SQLException {
    if (store.using().tables().runRows.stream().anyMatch(rows -> isCovered(rows, settled))) {
      store.server.update(tables -> tables.runRows.removeIf(rows -> isCovered(rows, settled)));
    }
  }

  private static boolean isCovered(Tables.RunRows recorded, RunOffset.Numbered last) {
    return recorded.run().equals(last.run()) && recorded.firstNumber() <= last.number();
  }
}
