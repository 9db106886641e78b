package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the CDC relay its access to PostgreSQL. */
public final class PostgresCdcStore implements CdcStore {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresCdcStore.class);

  /** Starts reading the slot at its position. */
  public interface Reader<S> {
    S start(CdcConnection database, Position.Origin origin) throws SQLException;
  }

  private final CdcConfig config;
  private final ConnectorModel connector;
  private final Reader<LiveChanges> reader;
  private final CdcConnection reading;
  private final CdcConnection database;
  private final PostgresSlotStore slot;
  private final PendingStore pendingRows;
  private final ServerWatch watch;
  private volatile @Nullable Findings lastFindings;

  /** Connects to the database. */
  public PostgresCdcStore(CdcConfig config, Reader<LiveChanges> reader) throws SQLException {
    this.config = config;
    this.connector = new ConnectorModel(config.given());
    this.reader = reader;
    this.reading = CdcConnection.open(config, PostgresCdcStore::forPasses);
    try {
      this.database = CdcConnection.open(config);
    } catch (SQLException | RuntimeException e) {
      reading.close();
      throw e;
    }
    this.slot = new PostgresSlotStore(database, this::findings, config);
    this.pendingRows = new PostgresPendingStore(reading, this::findings, config);
    this.watch = new ServerWatch(config);
  }

  /**
   * Makes a pass use the index and keep its plan. Stale statistics could otherwise make each page
   * sort the whole backlog.
   */
  private static SessionSettings forPasses(SessionSettings session) {
    return session
        .with("enable_seqscan", "off")
        .with("enable_bitmapscan", "off")
        .with("enable_sort", "off")
        .with("max_parallel_workers_per_gather", "0")
        .with("plan_cache_mode", "force_generic_plan");
  }

  private Findings findings() {
    return requireNonNull(lastFindings);
  }

  @Override
  public boolean runUnlessLocked(PeriodicWork work) throws SQLException {
    CdcConnection.Work<Boolean> run =
        () -> {
          work.run();
          return true;
        };
    return reading.unlessLocked(() -> database.unlessLocked(run).isPresent()).orElse(false);
  }

  @Override
  public Findings register() throws SQLException {
    Findings checked = DatabaseCheck.of(database, config).orThrow();
    lastFindings = checked;
    for (String installation : checked.activeInstallations()) {
      database.run(
          "SELECT %s.outbox_cdc_register(?::text, ?::text, ?) FROM %s AS topics"
              .formatted(installation, SessionSettings.DECLARE_TOPICS),
          config.slot(),
          config.publication(),
          connector.hasOutboxConverter(),
          new ExplicitTopics(ConnectorModel.split(connector.explicitTopics())).toString());
    }
    if (!connector.explicitTopics().isEmpty()
        && checked.outboxes().stream().anyMatch(outbox -> !outbox.filter().equals("true"))) {
      LOG.warn(
          "Records for topics [{}] keep their order only per key, because shards divide the keys. Those of different keys, or without a key, can overtake each other within a partition. [Hint: if consumers rely on that order, use one shard]",
          connector.explicitTopics());
    }
    return checked;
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
  public SettleStore settling() {
    return new PostgresSettleStore(database, this::findings, config.slot());
  }

  @Override
  public RunStore runs() {
    return new PostgresRunStore(reading, database, this::findings, config.slot());
  }

  @Override
  public HeldStore held(String installation) {
    return new PostgresHeldStore(reading, installation, config.slot());
  }

  @Override
  public LiveChanges stream() throws SQLException {
    DatabaseCheck.requireReplication(database, config);
    long startLsn = PostgresSlotStore.idlePosition(database, config);
    LOG.info(
        "Streaming slot [{}] of {} from LSN {}",
        config.slot(),
        config.address(),
        PgOutput.lsnText(startLsn));
    return reader.start(database, new Position.Origin(Position.source(config), "", startLsn));
  }

  @Override
  public void onShutdown(Runnable action) {
    watch.start(reading, action);
  }

  @Override
  public void throwIfShutDown() throws SQLException {
    watch.throwIfFailed();
  }

  @Override
  public void close() {
    watch.close();
    slot.close();
    database.close();
    reading.close();
  }
}
