package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the CDC relay its access to PostgreSQL. It runs the relay's queries on one connection, and
 * starts the reader of the slot.
 */
public final class PostgresCdcStore implements CdcStore {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresCdcStore.class);

  /**
   * Tests whether the publication filters rows by aggregate ID, as a shard's does. The query reads
   * the column {@code rowfilter} through {@code to_jsonb}, because PostgreSQL 14 lacks that column.
   * On PostgreSQL 14 the result is false, which is correct because that version has no row filters
   * and so cannot have shards.
   */
  private static final String IS_SHARD =
      """
      SELECT EXISTS (SELECT FROM pg_catalog.pg_publication_tables AS entry
        WHERE pubname = ? AND to_jsonb(entry) ->> 'rowfilter' LIKE '%aggregate_id%')
      """;

  /** Starts reading the slot at its position. */
  public interface Reader {
    ChangeStream start(CdcConnection database, Position.Origin origin) throws SQLException;
  }

  private final CdcConfig config;
  private final ConnectorModel connector;
  private final Reader reader;
  private final CdcConnection database;
  private final Catalog catalog;
  private final PostgresSlotStore slot;
  private final PendingStore pendingRows;
  private final ServerWatch watch;
  private volatile @Nullable PostgresSettleStore settling;

  /** Connects to the database. */
  public PostgresCdcStore(CdcConfig config, Reader reader) throws SQLException {
    this.config = config;
    this.connector = new ConnectorModel(config.given());
    this.reader = reader;
    this.database = CdcConnection.open(config);
    this.catalog = new PostgresCatalog(database, config);
    this.slot = new PostgresSlotStore(database, config);
    this.pendingRows =
        new PostgresPendingStore(database, new PostgresRows(database, catalog, config), config);
    this.watch = new ServerWatch(config);
  }

  @Override
  public boolean runUnlessLocked(PeriodicWork work) throws SQLException {
    return database
        .unlessLocked(() -> {
          work.run();
          return true;
        })
        .isPresent();
  }

  @Override
  public Findings register() throws SQLException {
    Findings checked = DatabaseCheck.of(database, config).orThrow();
    database.noteActive(checked.activeInstallations());
    for (String installation : checked.activeInstallations()) {
      database.run(
          "SELECT %s.outbox_cdc_register(?::text, ?::text, ?) FROM %s AS topics, set_config('outbox.knows_moves', 'on', true)"
              .formatted(installation, SessionSettings.DECLARE_TOPICS),
          config.slot(),
          config.publication(),
          connector.hasOutboxConverter(),
          new ExplicitTopics(ConnectorModel.split(connector.explicitTopics())).toString());
    }
    if (!connector.explicitTopics().isEmpty() && isShard()) {
      LOG.warn(
          "Records for topics [{}] keep their order only per key, because shards divide the keys. Those of different keys, or without a key, can overtake each other within a partition. [Hint: if consumers rely on that order, use one shard]",
          connector.explicitTopics());
    }
    return checked;
  }

  @Override
  public boolean isShard() throws SQLException {
    return database.one(IS_SHARD, row -> row.getBoolean(1), config.publication());
  }

  @Override
  public void writeHeartbeat(Findings findings, long acknowledgedMicros) throws SQLException {
    Instant acknowledged = Instant.EPOCH.plus(acknowledgedMicros, ChronoUnit.MICROS);
    for (String installation : findings.heartbeatInstallations()) {
      database.run(
          "SELECT %s.outbox_beat(?::text, nullif(?::text, '')::timestamptz) FROM set_config('outbox.parks', '%s', true)"
              .formatted(installation, connector.parks()),
          config.slot(),
          acknowledgedMicros == 0 ? "" : acknowledged.toString());
    }
  }

  @Override
  public SlotStore slot() {
    return slot;
  }

  @Override
  public PendingStore pendingRows() {
    return pendingRows;
  }

  @Override
  public SettleStore openSettling() throws SQLException {
    PostgresSettleStore opened = PostgresSettleStore.open(database, config);
    settling = opened;
    return opened;
  }

  @Override
  public Catalog catalog() {
    return catalog;
  }

  @Override
  public HeldStore takeHeld(String installation, String session) throws SQLException {
    database.run(
        "SELECT " + installation + ".outbox_cdc_held_begin(?::text, ?::uuid)",
        config.slot(),
        session);
    return new PostgresHeldStore(database, installation, config.slot(), session);
  }

  @Override
  public ChangeStream stream(Position.Origin origin) throws SQLException {
    return reader.start(database, origin);
  }

  @Override
  public void onShutdown(Runnable action) {
    // Debezium connects asynchronously, so an inactive slot counts only after it was seen active.
    watch.start(database, slot::hasSeenActiveSlot, action);
  }

  @Override
  public void throwIfShutDown() throws SQLException {
    watch.throwIfFailed();
  }

  @Override
  public void close() {
    watch.close();
    database.close();
    PostgresSettleStore opened = settling;
    if (opened != null) {
      opened.settling().close();
    }
  }
}
