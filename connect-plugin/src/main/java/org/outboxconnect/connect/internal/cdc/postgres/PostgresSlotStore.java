package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Advances and repairs the replication slot, and records its problems. */
final class PostgresSlotStore implements SlotStore, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSlotStore.class);

  private static final String NOW =
      "SELECT pg_current_wal_flush_lsn() - '0/0', (extract(epoch FROM now()) * 1000000)::bigint";

  private static final String ADVANCE =
      """
      SELECT pg_replication_slot_advance(slot_name, target) FROM pg_replication_slots, CAST(? AS pg_lsn) AS target
      WHERE slot_name = ?::name AND database = current_database() AND NOT active AND wal_status <> 'lost' AND confirmed_flush_lsn < target
      """;

  private final CdcConnection database;
  private final Supplier<Findings> findings;
  private final CdcConfig config;

  /** The connection of a long statement. It and {@link #isClosed} are guarded by {@code this}. */
  private @Nullable CdcConnection working;

  private boolean isClosed;

  PostgresSlotStore(CdcConnection database, Supplier<Findings> findings, CdcConfig config) {
    this.database = database;
    this.findings = findings;
    this.config = config;
  }

  @Override
  public Moment now() throws SQLException {
    return database.one(NOW, row -> new Moment(row.getLong(1), row.getLong(2)));
  }

  /** Returns the slot's confirmed LSN, and throws if another process is reading the slot. */
  static long idlePosition(CdcConnection database, CdcConfig config) throws SQLException {
    List<Long> position =
        database.query(
            "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = ?::name AND NOT active",
            row -> row.getLong(1),
            config.slot());
    if (position.isEmpty()) {
      throw new SQLException(
          "Slot [%s] is in use by another process; see active_pid in pg_replication_slots"
              .formatted(config.slot()),
          "55006");
    }
    return position.get(0);
  }

  @Override
  public void advance(long lsn) throws SQLException {
    try {
      runLong(ADVANCE, PgOutput.lsnText(lsn), config.slot());
    } catch (SQLException e) {
      if (Failures.lacksWal(e)) {
        inEachInstallation("outbox_cdc_undecodable(?::text)", config.slot());
      } else {
        DatabaseCheck.requireReplication(database, config); // Its error names the cause.
      }
      throw e;
    }
  }

  @Override
  public void repair() throws SQLException {
    String fault = null;
    for (String installation :
        findings.get().outboxes().stream().map(Outbox::installation).distinct().toList()) {
      String call =
          "SELECT coalesce(%s.outbox_cdc_slot_fault(?::text, ?::text), '')".formatted(installation);
      fault = database.one(call, row -> row.getString(1), config.slot(), config.publication());
      if (fault.isEmpty()) {
        return;
      }
    }
    if (!"slot_missing".equals(fault)) {
      // This session has the reader's lock, so no other task can have replaced the slot.
      database.run("SELECT pg_drop_replication_slot(?::name)", config.slot());
    }
    LOG.warn(
        "Creating slot [{}] again ({}). This waits for all open transactions",
        config.slot(),
        fault);
    // The failover flag lets a standby that synchronizes slots take this one over.
    runLong(
        "SELECT pg_create_logical_replication_slot(?::name, 'pgoutput'%s)"
            .formatted(database.major() >= 17 ? ", false, false, true" : ""),
        config.slot());
  }

  /** Runs a statement on a connection of its own, which ends with the session. */
  private void runLong(String sql, Object... parameters) throws SQLException {
    try (CdcConnection own =
        CdcConnection.open(config, session -> session.with("lock_timeout", "0"))) {
      own.endIfIdle();
      synchronized (this) {
        working = own;
        if (isClosed) {
          return;
        }
      }
      own.whileDecoding(() -> own.query(sql, row -> true, parameters));
    }
  }

  @Override
  public void reportObstacle(@Nullable String reason) throws SQLException {
    inEachInstallation(
        "outbox_cdc_obstacle(?::text, nullif(?, ''))",
        config.slot(),
        requireNonNullElse(reason, ""));
  }

  @Override
  public void reportGap(String reason) throws SQLException {
    inEachInstallation("outbox_note_gap(?::text, ?::text)", config.slot(), reason);
  }

  private void inEachInstallation(String call, Object... parameters) throws SQLException {
    for (String installation : findings.get().activeInstallations()) {
      database.run("SELECT " + installation + "." + call, parameters);
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (working != null) {
      working.close();
    }
  }
}
