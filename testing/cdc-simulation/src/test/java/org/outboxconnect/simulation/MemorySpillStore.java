package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/** The spilled changes of a {@link MemoryServer}. */
record MemorySpillStore(MemoryStore store, String session, State state) implements SpillStore {

  private List<Row> rowsAfter(long sequence) throws SQLException {
    return store.connected().tables().spilled.tailMap(sequence, false).values().stream()
        .map(Tables.SpilledRow::row)
        .toList();
  }

  @Override
  public OptionalLong sequenceOf(Position position) throws SQLException {
    Position.Transaction wanted =
        new Position.Transaction(position.transactionId(), position.commitMicros(), 0);
    return rowsAfter(Long.MIN_VALUE).stream()
        .filter(row -> row.transaction().equals(wanted))
        .mapToLong(Row::sequence)
        .min();
  }

  @Override
  public List<Row> page(long afterSequence) throws SQLException {
    if (!session.equals(store.connected().tables().spillSession)) {
      throw new SQLException("A spill or another session has taken over the slot", "55006");
    }
    return rowsAfter(afterSequence).stream().limit(store.pageRows).toList();
  }

  @Override
  public Deleted delete(long afterSequence, long untilSequence) throws SQLException {
    Optional<Row> next = rowsAfter(untilSequence).stream().findFirst();
    List<Row> rows =
        rowsAfter(afterSequence).stream()
            .filter(row -> row.sequence() <= untilSequence)
            .filter(row -> next.isEmpty() || !sharesLsn(row, next.get()))
            .toList();
    store.server.update(tables -> rows.forEach(row -> tables.spilled.remove(row.sequence())));
    long last = rows.isEmpty() ? afterSequence : rows.get(rows.size() - 1).sequence();
    return new Deleted(
        next.isEmpty() ? untilSequence : last,
        rows.stream().filter(row -> row.change() != null).count());
  }

  private static boolean sharesLsn(Row one, Row other) {
    return one.lsn() == other.lsn() && one.transaction().id() == other.transaction().id();
  }
}
