package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** The pending rows of a {@link MemoryServer}. */
final class MemoryPendingStore implements PendingStore {

  final MemoryServer server;

  private final MemoryStore store;
  private final ChangeEvents events;
  private ChangeEvents.Table table;

  MemoryPendingStore(MemoryStore store) {
    this.store = store;
    this.server = store.server;
    this.events = new ChangeEvents(store.config);
  }

  @Override
  public void becomeReader() throws SQLException {
    if (server.tableReader != null
        && server.tableReader.isOpen()
        && !server.tableReader.equals(store)) {
      throw new SQLException("Another task reads the outbox", "55006");
    }
    server.tableReader = store;
  }

  @Override
  public List<Baseline> baselines(boolean trustsSlot) throws SQLException {
    store.using(Table.REGISTRY);
    becomeReader();
    boolean isUsable = server.isStreamable();
    Ledger.require(
        trustsSlot || !store.hasRegistered() || !isValid() || server.hasMissedRows,
        "The sweep has found a row although the slot is healthy");
    Ledger.require(
        server.tables().baseline == null || isValid() || server.hadStreamFault,
        "The baseline is void although nothing has happened to the slot");
    if (!isUsable || !trustsSlot) {
      replace(null);
    } else if (!isValid() && !isKeptByDefect()) {
      boolean hasWriters =
          !server.writers().isEmpty()
              && server.defect != Defect.TAKES_A_BASELINE_BESIDE_OPEN_WRITERS;
      replace(
          new Tables.StoredBaseline(
              hasWriters ? Baseline.INFINITE : server.lastPosition,
              server.tables().publicationVersion,
              server.slot().confirmedLsn()));
    }
    Tables.StoredBaseline stored = server.tables().baseline;
    long position = stored == null ? Baseline.INFINITE : stored.position();
    return List.of(new Baseline(MemoryServer.OUTBOX, position));
  }

  private boolean isValid() {
    Tables.StoredBaseline stored = server.tables().baseline;
    return stored != null
        && server.slot() != null
        && stored.confirmedLsn() >= server.slot().confirmedLsn()
        && stored.publicationVersion() == server.tables().publicationVersion;
  }

  /** Makes the stored baseline valid again, if the planted defect overlooks what has changed. */
  private boolean isKeptByDefect() {
    Tables.StoredBaseline stored = server.tables().baseline;
    long version = server.tables().publicationVersion;
    Defect overlooking =
        stored != null && stored.publicationVersion() == version
            ? Defect.KEEPS_THE_BASELINE_OF_A_MOVED_SLOT
            : Defect.KEEPS_THE_BASELINE_OF_A_CHANGED_PUBLICATION;
    if (stored == null || server.defect != overlooking) {
      return false;
    }
    replace(new Tables.StoredBaseline(stored.position(), version, server.slot().confirmedLsn()));
    return true;
  }

  private void replace(Tables.StoredBaseline baseline) {
    if (!Objects.equals(baseline, server.tables().baseline)) {
      server.update(tables -> tables.baseline = baseline);
      store.schedule.note("baseline " + baseline);
    }
  }

  @Override
  public boolean mayBypassSlot() throws SQLException {
    store.using(Table.REGISTRY);
    return true;
  }

  @Override
  public boolean hasBacklog() throws SQLException {
    return store.using(Table.REGISTRY, Table.HELD).tables().outbox.values().stream()
            .filter(row -> !server.invisible.containsKey(row.commitLsn()) && isWaiting(row.event()))
            .count()
        >= server.backlogRows;
  }

  @Override
  public boolean mayAdvanceSlot() throws SQLException {
    store.using(Table.REGISTRY, Table.SLOTS);
    store.schedule.note("check the proof");
    return server.slot() != null
        && server
            .visibleRemovedRows()
            .allMatch(row -> row.commitLsn() < server.slot().confirmedLsn());
  }

  @Override
  public void bypassSlot(boolean isOn) throws SQLException {
    Tables.StoredBaseline stored = store.using(Table.REGISTRY, Table.BASELINES).tables().baseline;
    if (stored != null && isOn != (stored.position() == Baseline.INFINITE)) {
      store.schedule.note(isOn ? "switch to the table" : "switch to the slot");
      long highest =
          server.defect == Defect.RETURNS_TO_THE_SLOT_AT_THE_FIRST_BASELINE
              ? 0
              : server.lastPosition;
      replace(
          new Tables.StoredBaseline(
              isOn ? Baseline.INFINITE : highest,
              stored.publicationVersion(),
              stored.confirmedLsn()));
    }
  }

  /** The highest position that the SQL can have stored. */
  @Override
  public long heldUntil(OutboxName outbox) throws SQLException {
    Tables tables = store.using(Table.REGISTRY).tables();
    return !server.writers().isEmpty() || tables.held.isEmpty()
        ? Long.MIN_VALUE
        : tables.outbox.values().stream()
            .filter(row -> isWaiting(row.event()))
            .mapToLong(row -> row.position() - 1)
            .reduce(server.lastPosition, Math::min);
  }

  @Override
  public Writers writers(OutboxName outbox) throws SQLException {
    store.using(Table.REGISTRY);
    return new Writers(
        server.lastPosition,
        server.writers().stream().map(MemoryServer.Transaction::asWriter).toList(),
        false);
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return store.connected().snapshot();
  }

  @Override
  public Page<Row> page(OutboxName outbox, long after, long until, long[] skipped)
      throws SQLException {
    List<Tables.OutboxRow> examined =
        store.using(Table.REGISTRY, Table.HELD).tables().outbox.values().stream()
            .filter(row -> !server.invisible.containsKey(row.commitLsn()))
            .filter(row -> row.position() > after && row.position() <= until)
            .sorted(Comparator.comparingLong(Tables.OutboxRow::position))
            .limit(store.pageRows)
            .toList();
    return new Page<>(
        examined.stream()
            .filter(row -> LongStream.of(skipped).noneMatch(known -> known == row.position()))
            .filter(row -> isWaiting(row.event()))
            .map(row -> new Row(keyOf(row.event()), row.position(), row.event().aggregateId()))
            .toList(),
        examined.size() < store.pageRows ? until : examined.getLast().position());
  }

  private boolean isWaiting(Event event) {
    return !server.tables().isHeld(event.id())
        && !server.tables().unsettled.containsKey(keyOf(event));
  }

  private static RowKey keyOf(Event event) {
    return new RowKey(MemoryServer.OUTBOX.plainName(), event.number(), event.rowId());
  }

  @Override
  public List<RowState> states(OutboxName outbox, List<RowKey> keys) throws SQLException {
    store.using(Table.REGISTRY, Table.HELD);
    return keys.stream().map(this::stateOf).toList();
  }

  private RowState stateOf(RowKey key) {
    if (server.visibleRemovedRows().anyMatch(row -> keyOf(row.event()).equals(key))) {
      return RowState.REMOVED;
    }
    boolean isMarked = key.position() > 0 && server.tables().marked.get((int) key.position());
    return server
        .visibleRow(key)
        .map(this::stateOf)
        .orElse(isMarked ? RowState.DONE : RowState.GONE);
  }

  private RowState stateOf(Event event) {
    if (isWaiting(event)) {
      return isSuppliedByTable(event) ? RowState.IN_TABLE : RowState.IN_SLOT;
    }
    return server.tables().isHeld(event.id()) && !isSuppliedByTable(event)
        ? RowState.HELD_FROM_SLOT
        : RowState.DONE;
  }

  private boolean isSuppliedByTable(Event event) {
    Tables.StoredBaseline baseline = server.tables().baseline;
    long position =
        server.defect == Defect.COMPARES_THE_FIRST_POSITION_WITH_THE_BASELINE
            ? event.number()
            : server.tables().outbox.get(event.rowId()).position();
    return baseline == null || position <= baseline.position();
  }

  @Override
  public long flush(OutboxName outbox) throws SQLException {
    return store.connected().flushedLsn();
  }

  @Override
  public Page<Stored> read(
      OutboxName outbox, long after, long until, long[] skipped, Position offset)
      throws SQLException {
    Page<Row> page = page(outbox, after, until, skipped);
    table = table == null ? Wire.outbox(events) : table;
    List<Stored> rows = new ArrayList<>();
    for (Row row : page.rows()) {
      Event event = server.visibleRow(row.key()).orElseThrow();
      server.readFromTable.add(event);
      rows.add(
          new Stored(
              events.storedRow(table, Wire.columnsOf(event), offset, CdcEvent.Source.TABLE),
              row.position()));
    }
    if (!rows.isEmpty()) {
      store.schedule.note(
          "read " + rows.stream().map(row -> row.key().position()).toList() + " from the table");
    }
    return new Page<>(rows, page.until());
  }

  @Override
  public boolean repairSlot() throws SQLException {
    if (store.connected().tables().isPublished && !server.tables().isDropped) {
      server.beginCreatingSlot();
    }
    return false; // The slot appears at a later step, and the session's next check finds it.
  }
}
