package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.outboxconnect.postgresql.internal.replication.Standbys;
import org.postgresql.util.PSQLState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the pending rows of a slot's outboxes, through the connection with the reader's lock. */
final class PostgresPendingStore implements PendingStore {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresPendingStore.class);

  /** The lock lasts until the connection ends. */
  private static final String TRY_READER_LOCK =
      "SELECT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || ?::text, 0))";

  private static final String IS_READABLE =
      """
      SELECT EXISTS (SELECT FROM pg_replication_slots
        WHERE slot_name = ?::name AND database = current_database() AND plugin = 'pgoutput' AND wal_status <> 'lost')
      """;

  /**
   * The SQLSTATEs of exceeded resources, such as {@code temp_file_limit}, and of a cancellation.
   */
  private static final String OVER_A_LIMIT = "53...|54...|57014";

  private final CdcConnection database;
  private final Supplier<Findings> findings;
  private final CdcConfig config;
  private final ChangeEvents events;
  private final Map<Outbox, PostgresRows> rows = new ConcurrentHashMap<>();

  private long earlierLsn;
  private long nextWarningNanos = System.nanoTime();

  PostgresPendingStore(CdcConnection database, Supplier<Findings> findings, CdcConfig config) {
    this.database = database;
    this.findings = findings;
    this.config = config;
    this.events = new ChangeEvents(config);
  }

  @Override
  public void becomeReader() throws SQLException {
    database.endIfIdle();
    if (!database.one(TRY_READER_LOCK, row -> row.getBoolean(1), config.slot())) {
      throw new SQLException(
          "Another task reads the outboxes of slot \"%s\".".formatted(config.slot()),
          PSQLState.OBJECT_IN_USE.getState());
    }
  }

  @Override
  public void convert(Position offset) throws SQLException {
    // Debezium's own offset does not say which slot and tables its connector has read.
    Position delivered = offset.isFromDebezium() ? Position.NONE : offset;
    for (String installation : findings.get().activeInstallations()) {
      if (!database.one(IS_READABLE, row -> row.getBoolean(1), config.slot())
          || !convert(installation, delivered)) {
        database.run(
            "SELECT %s.outbox_cdc_converted(?::text, false)".formatted(installation),
            config.slot());
      }
    }
  }

  /** Returns false if the slot cannot be decoded. */
  private boolean convert(String installation, Position offset) throws SQLException {
    LOG.info("Reading what an earlier connector has left in slot [{}]", config.slot());
    try {
      return database.whileDecoding(() ->
          database.inTransaction(
              "local",
              () ->
                  database.one(
                      "SELECT %s.outbox_cdc_convert(?::text, ?::text, ?::pg_lsn, ?::timestamptz, ?::bigint)"
                          .formatted(installation),
                      row -> true,
                      config.slot(),
                      config.publication(),
                      PgOutput.lsnText(offset.lsn()),
                      Instant.EPOCH.plus(offset.commitMicros(), ChronoUnit.MICROS).toString(),
                      offset.row())));
    } catch (SQLException e) {
      if (Failures.isUnreadable(e)) {
        return false;
      } else if (!String.valueOf(e.getSQLState()).matches(OVER_A_LIMIT)) {
        throw e;
      }
      String problem =
          "Cannot read what an earlier connector has left in slot [%s]: %s"
              .formatted(config.slot(), e.getMessage());
      if (findings.get().needsConversion()) {
        throw new ConnectException(
            problem
                + ". No event is lost. [Hint: raise that limit for the connector's role, and restart the task]");
      }
      LOG.warn("{}. Its last events may be sent again", problem);
      return true;
    }
  }

  @Override
  public Map<Long, Sequence> sequences(List<Outbox> outboxes) throws SQLException {
    Map<Long, Sequence> sequences = new HashMap<>();
    for (var ofOne :
        outboxes.stream().collect(Collectors.groupingBy(Outbox::installation)).entrySet()) {
      database
          .query(
              "SELECT last_drawn, basis, is_ordered, outbox FROM %s.outbox_cdc_sequences(?::bigint[]::oid[])"
                  .formatted(ofOne.getKey()),
              row -> Map.entry(row.getLong(4), PostgresRows.sequenceOf(row)),
              (Object) oidsOf(ofOne.getValue()))
          .forEach(found -> sequences.put(found.getKey(), found.getValue()));
    }
    return sequences;
  }

  @Override
  public Map<Long, Set<String>> writers(List<Outbox> outboxes) throws SQLException {
    return database
        .query(
            Positions.WRITERS,
            row -> Map.entry(row.getLong(1), row.getString(2)),
            (Object) oidsOf(outboxes))
        .stream()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toSet())));
  }

  private static long[] oidsOf(List<Outbox> outboxes) {
    return outboxes.stream().mapToLong(Outbox::oid).toArray();
  }

  @Override
  public long heldUntil(Outbox outbox) throws SQLException {
    String call =
        "SELECT %s.outbox_cdc_held_until(?::text, ?::oid::regclass)"
            .formatted(outbox.installation());
    return database.one(call, row -> row.getLong(1), config.slot(), outbox.oid());
  }

  @Override
  public Page page(Outbox outbox, Positions.Scan scan, Content content) throws SQLException {
    PostgresRows reader =
        rows.computeIfAbsent(outbox, first -> new PostgresRows(database, outbox, events, config));
    return database.inTurn(() -> reader.page(scan, content));
  }

  @Override
  public long flush() throws SQLException {
    database.run("SELECT %s.outbox_cdc_flush(?::text)".formatted(anyInstallation()), config.slot());
    return database.inTurn(() -> Standbys.flushedLsn(database.jdbc()));
  }

  @Override
  public boolean isReplicated(long lsn) throws SQLException {
    Standbys standbys = new Standbys(database.jdbc(), anyInstallation(), config.slot());
    Optional<String> behind = database.inTurn(() -> standbys.behind(lsn));
    if (behind.isPresent() && System.nanoTime() - nextWarningNanos >= 0) {
      // Warn only about a standby that still lacks what it lacked ten or more seconds ago.
      Optional<String> slow = database.inTurn(() -> standbys.behind(earlierLsn));
      slow.ifPresent(name ->
          LOG.warn(
              "All events of slot [{}] wait until the standby of slot [{}] has caught up, because a failover could otherwise undo some. [Hint: check that standby]",
              config.slot(),
              name));
      earlierLsn = lsn;
      nextWarningNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(slow.isPresent() ? 60 : 10);
    }
    return behind.isEmpty();
  }

  private String anyInstallation() {
    return findings.get().activeInstallations().iterator().next();
  }
}
