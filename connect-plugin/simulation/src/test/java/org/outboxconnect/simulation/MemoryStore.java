package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** A connection to a {@link MemoryServer}. {@link StoreContractTest} keeps it like PostgreSQL's. */
final class MemoryStore implements CdcStore, SettleStore {
  final MemoryServer server;
  final Schedule schedule;
  final Ledger ledger;
  final Wire wire;

  /** Small, so that few events reach every boundary. */
  final int pageRows;

  private final int serverStarts;
  private boolean isClosed;
  private boolean isInPeriodicWork;

  MemoryStore(MemoryServer server, Schedule schedule, Ledger ledger, Wire wire, int pageRows) {
    this.server = server;
    this.schedule = schedule;
    this.ledger = ledger;
    this.wire = wire;
    this.pageRows = pageRows;
    this.serverStarts = server.starts();
  }

  boolean isOpen() {
    return !isClosed && serverStarts == server.starts();
  }

  /** The server, unless this connection has ended, or one of these tables stays locked. */
  MemoryServer using(Table... tables) throws SQLException {
    if (!isOpen()) {
      throw ended();
    }
    server.locks.acquire(schedule, isInPeriodicWork ? 100 : 10_000, tables);
    return server;
  }

  static SQLException ended() {
    return new SQLException("The connection has ended", "08006");
  }

  @Override
  public boolean runUnlessLocked(PeriodicWork work) throws SQLException {
    boolean wasInPeriodicWork = isInPeriodicWork; // other threads run between its calls
    isInPeriodicWork = true;
    try {
      work.run();
      return true;
    } catch (SQLException e) {
      if (TableLocks.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    } finally {
      isInPeriodicWork = wasInPeriodicWork;
    }
  }

  @Override
  public Findings register() throws SQLException {
    boolean isStreamable = using(Table.REGISTRY, Table.SLOTS).isStreamable();
    return new Findings(
        MemoryServer.OUTBOXES,
        Set.of("public"),
        List.of("public"),
        List.of(),
        List.of(),
        isStreamable ? null : new Problem("slot.name", "it cannot be streamed", "repair it"),
        true,
        false);
  }

  @Override
  public void writeHeartbeat(Findings findings, long acknowledgedMicros) throws SQLException {
    using(Table.HEARTBEATS).writeHeartbeat();
    ledger.checkAcknowledgedTime(acknowledgedMicros);
  }

  /** A frozen task can still settle rows, because that connection has no idle timeout. */
  @Override
  public boolean settle(List<RowKey> rows) throws SQLException {
    if (serverStarts != server.starts()) {
      throw ended();
    } else if (!runUnlessLocked(() -> server.locks.acquire(schedule, 100, Table.REGISTRY))) {
      return false;
    } else if (!rows.isEmpty()) {
      schedule.note("settle " + Wire.namesOf(rows));
      server.updateAsynchronously(tables -> rows.forEach(row -> server.settle(row, tables)));
    }
    return true;
  }

  @Override
  public boolean tidy() throws SQLException {
    var _ = settle(List.copyOf(server.tables().unsettled));
    return false;
  }

  @Override
  public SlotStore slot() {
    return new MemorySlotStore(this);
  }

  @Override
  public PendingStore pendingRows() {
    return new MemoryPendingStore(this);
  }

  @Override
  public SettleStore settling() {
    return this;
  }

  @Override
  public RunStore runs() {
    return new MemoryRunStore(this);
  }

  @Override
  public HeldStore held(String installation) {
    return new MemoryHeldStore(this);
  }

  @Override
  public LiveChanges stream() throws SQLException {
    if (!using().isSlotIdle()) {
      throw new SQLException("The slot is missing or in use", "55006");
    }
    schedule.note("stream from " + server.slot());
    server.slotReader = new MemoryStream(this);
    return server.slotReader;
  }

  @Override
  public void onShutdown(Runnable action) {}

  @Override
  public void throwIfShutDown() {}

  @Override
  public void close() {
    isClosed = true;
  }
}
