package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** A connection to a {@link MemoryServer}. {@link StoreContractTest} keeps it like PostgreSQL's. */
final class MemoryStore implements CdcStore, Catalog {

  static final Findings FINDINGS =
      new Findings(
          Map.of("public.outbox", "public"),
          Set.of("public"),
          List.of("public"),
          List.of(),
          List.of(),
          null);

  final MemoryServer server;
  final Schedule schedule;
  final CdcConfig config;

  /** Small, so that few events reach every boundary. */
  final int pageRows;

  private final int serverStarts;
  private boolean isClosed;
  private boolean hasRegistered;
  private boolean isInPeriodicWork;

  /** The end of the WAL when the first of the current series of checks was skipped. */
  private long uncheckedFromLsn = Long.MAX_VALUE;

  MemoryStore(MemoryServer server, Schedule schedule, CdcConfig config, int pageRows) {
    this.server = server;
    this.schedule = schedule;
    this.config = config;
    this.pageRows = pageRows;
    this.serverStarts = server.starts();
  }

  boolean isOpen() {
    return !isClosed && serverStarts == server.starts();
  }

  /** Whether this connection has passed the check that precedes streaming. */
  boolean hasRegistered() {
    return hasRegistered;
  }

  /** The server, as long as this connection reaches it. */
  MemoryServer connected() throws SQLException {
    if (!isOpen()) {
      throw new SQLException("The connection has ended", "08006");
    }
    return server;
  }

  /** The server, unless one of these tables stays locked for as long as the caller waits. */
  MemoryServer using(Table... tables) throws SQLException {
    connected().locks.acquire(schedule, isInPeriodicWork ? 100 : 10_000, tables);
    return server;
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

  boolean isInPeriodicWork() {
    return isInPeriodicWork;
  }

  /** A confirmation that was under way when a check was skipped has an earlier LSN. */
  void requireCheckFor(long confirmedLsn) {
    Ledger.require(
        confirmedLsn <= uncheckedFromLsn,
        "The slot is confirmed up to %d, although its check has been skipped since %d",
        confirmedLsn,
        uncheckedFromLsn);
  }

  @Override
  public Findings register() throws SQLException {
    uncheckedFromLsn = Math.min(uncheckedFromLsn, connected().endOfWal());
    using(Table.REGISTRY, Table.SLOTS);
    uncheckedFromLsn = Long.MAX_VALUE;
    int registered = connected().tables().registeredTimeline;
    if (registered != server.timeline()) {
      server.update(tables -> tables.registeredTimeline = server.timeline());
      if (registered != 0) {
        server.noteGap("the server was promoted");
      }
    }
    hasRegistered = server.isStreamable();
    return new Findings(
        FINDINGS.installationOfOutbox(),
        FINDINGS.activeInstallations(),
        FINDINGS.heartbeatInstallations(),
        List.of(),
        server.gapReasons.stream().filter(gap -> gap.startsWith("the stored offset")).toList(),
        hasRegistered ? null : new Problem("slot.name", "it cannot be streamed", "repair it"));
  }

  @Override
  public boolean isShard() {
    return false;
  }

  @Override
  public void writeHeartbeat(Findings findings, long acknowledgedMicros) throws SQLException {
    using(Table.HEARTBEATS).onHeartbeat.accept(acknowledgedMicros);
    MemoryServer.Transaction transaction = server.begin();
    transaction.writeHeartbeat();
    transaction.commit();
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
  public SettleStore openSettling() throws SQLException {
    return new MemorySettleStore(connected(), server.starts(), schedule);
  }

  @Override
  public HeldStore takeHeld(String installation, String session) throws SQLException {
    connected()
        .update(tables -> {
          tables.heldSession = session;
          if (server.slot() != null) {
            tables.discards.removeIf(discard -> discard.lsn() < server.savedRestartLsn());
          }
          tables.discards.removeIf(discard -> discard.lsn() > server.endOfWal());
        });
    return new MemoryHeldStore(this, session);
  }

  @Override
  public ChangeStream stream(Position.Origin origin) throws SQLException {
    return new MemoryStream(this, origin, slot().idlePosition());
  }

  @Override
  public void onShutdown(Runnable action) {}

  @Override
  public void throwIfShutDown() {}

  @Override
  public void close() {
    isClosed = true;
  }

  // There is one outbox, and its definition never changes.

  @Override
  public Catalog catalog() {
    return this;
  }

  @Override
  public Map<String, Column> columns(String schema, String table) {
    return Column.OF_AN_OUTBOX;
  }

  @Override
  public boolean mayBeOutbox(String schema, String table, List<String> columns) {
    return table.equals("outbox");
  }

  @Override
  public boolean isCopy(String schema, String table, long transactionId) {
    return false;
  }
}
