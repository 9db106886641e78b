package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.simulation.TableLocks.Table;

/** The pending rows of a {@link MemoryServer}. */
record MemoryPendingStore(MemoryStore store) implements PendingStore {
  @Override
  public void becomeReader() throws SQLException {
    MemoryServer server = store.using();
    if (server.tableReader != null && server.tableReader.isOpen()) {
      throw new SQLException("Another task reads the outboxes", "55006");
    }
    server.tableReader = store;
  }

  @Override
  public void convert(Position offset) {
    throw new AssertionError("No earlier release has used this slot");
  }

  @Override
  public Map<Long, Sequence> sequences(List<Outbox> outboxes) throws SQLException {
    MemoryServer server = store.using();
    return outboxes.stream().collect(Collectors.toMap(Outbox::oid, each -> sequence(server, each)));
  }

  private static Sequence sequence(MemoryServer server, Outbox outbox) {
    Sequence real = server.sequence(outbox.oid());
    return new Sequence(
        real.lastDrawn(),
        server.defect == Defect.IGNORES_A_RESTARTED_SEQUENCE ? 0 : real.basis(),
        real.isOrdered() || server.defect == Defect.IGNORES_A_CACHED_SEQUENCE);
  }

  @Override
  public Map<Long, Set<String>> writers(List<Outbox> outboxes) throws SQLException {
    Map<Long, Set<String>> names = new HashMap<>();
    for (MemoryServer.Transaction writer : store.using().writers) {
      for (Outbox outbox : outboxes) {
        if (writer.hasLocked(outbox.oid())) {
          names.computeIfAbsent(outbox.oid(), first -> new HashSet<>()).add(writer.name);
        }
      }
    }
    return names;
  }

  /** The highest position that the SQL can have stored. */
  @Override
  public long heldUntil(Outbox outbox) throws SQLException {
    MemoryServer server = store.using(Table.REGISTRY, Table.HELD, Table.of(outbox.oid()));
    Tables tables = server.tables();
    Sequence sequence = server.sequence(outbox.oid());
    if (!server.writers.isEmpty()
        || !sequence.isOrdered()
        || tables.held.keySet().stream().noneMatch(key -> key.outbox() == outbox.oid())) {
      return Long.MIN_VALUE;
    }
    return tables.pending.keySet().stream()
        .filter(key -> key.outbox() == outbox.oid() && tables.isWaiting(key))
        .mapToLong(key -> key.position() - 1)
        .reduce(sequence.lastDrawn(), Math::min);
  }

  @Override
  public Page page(Outbox outbox, Positions.Scan scan, Content content) throws SQLException {
    MemoryServer server = store.using(Table.HELD, Table.of(outbox.oid()));
    Tables tables = server.tables();
    boolean seesAll =
        content == Content.WAITING_KEYS && server.defect == Defect.SENDS_A_CHANGE_WITHOUT_A_PASS;
    int pageRows = store.schedule.fillsBatches ? Integer.MAX_VALUE : store.pageRows;
    List<RowKey> found = new ArrayList<>();
    long until = Long.MAX_VALUE;
    for (var row : tables.pending.entrySet()) {
      RowKey key = row.getKey();
      if (key.outbox() == outbox.oid()
          && covers(scan, key.position())
          && (seesAll || !server.invisible.contains(row.getValue().commitLsn()))) {
        if (found.size() == pageRows) {
          until = key.position() - 1;
          break;
        }
        found.add(key);
      }
    }
    List<Row> rows =
        found.stream()
            .filter(key -> content == Content.ALL_EVENTS || tables.isWaiting(key))
            .map(key -> rowOf(key, tables.pending.get(key), content))
            .toList();
    if (!rows.isEmpty()) {
      store.schedule.note(
          "read " + content + " " + Wire.namesOf(rows.stream().map(Row::key).toList()));
    }
    long[] seen = found.stream().mapToLong(RowKey::position).toArray();
    return new Page(rows, seen, until, sequence(server, outbox));
  }

  private static boolean covers(Positions.Scan scan, long position) {
    for (int i = 0; i < scan.after().length; i++) {
      if (position > scan.after()[i] && position <= scan.until()[i]) {
        return true;
      }
    }
    return false;
  }

  private Row rowOf(RowKey key, Tables.OutboxRow row, Content content) {
    CdcEvent event = content == Content.WAITING_KEYS ? null : store.wire.eventOf(key, row);
    return new Row(key, row.firstPosition(), event);
  }

  @Override
  public long flush() throws SQLException {
    if (!store.using().isFlushed()) {
      store.using(Table.SLOTS).flush();
    }
    return store.server.flushedLsn();
  }

  @Override
  public boolean isReplicated(long lsn) throws SQLException {
    return store.using().isOnStandby(lsn)
        || store.server.standby == MemoryServer.Standby.SYNCHRONOUS;
  }
}
