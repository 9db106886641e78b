package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.postgresql.util.PSQLState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the SQL functions that find the pending rows of a slot's outboxes, and repairs the slot.
 */
final class PostgresPendingStore implements PendingStore {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresPendingStore.class);

  private static final int PAGE_ROWS = 2_000;

  /** Takes the same lock as {@code outbox_cdc_baselines}, until the connection ends. */
  private static final String TRY_READER_LOCK =
      "SELECT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || ?::text, 0))";

  private static final String SNAPSHOT =
      """
      SELECT pg_snapshot_xmax(snapshot)::text::bigint, ARRAY(SELECT pg_snapshot_xip(snapshot)::text::bigint)
      FROM pg_current_snapshot() AS snapshot
      """;

  /** Tests whether a publication has only the given tables, apart from those of heartbeats. */
  private static final String PUBLISHES_ONLY =
      """
      SELECT NOT EXISTS (SELECT FROM pg_publication_tables
        WHERE pubname = ?::name AND tablename <> 'outbox_heartbeat' AND schemaname || '.' || tablename <> ALL (?::text[]))
      """;

  private static final String WRITERS =
      """
      SELECT writers.*, seqcache > 1 FROM %s.outbox_cdc_writers(?::text, ?::regclass) AS writers
      JOIN pg_sequence ON seqrelid = pg_get_serial_sequence(?, 'position')::regclass
      """;

  private final CdcConnection database;
  private final PostgresRows rows;
  private final CdcConfig config;
  private volatile List<String> installations = List.of();
  private volatile List<OutboxName> outboxes = List.of();

  PostgresPendingStore(CdcConnection database, PostgresRows rows, CdcConfig config) {
    this.database = database;
    this.rows = rows;
    this.config = config;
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
  public List<Baseline> baselines(boolean trustsSlot) throws SQLException {
    if (installations.isEmpty()) {
      database.endIfIdle(); // The next call takes the session's lock.
    }
    List<Optional<Baseline>> found = new ArrayList<>();
    for (String installation : database.activeInstallations()) {
      found.addAll(
          database.query(
              "SELECT * FROM %s.outbox_cdc_baselines(?::text, ?::text, ?)".formatted(installation),
              row -> Optional.ofNullable(baselineOf(installation, row)),
              config.slot(),
              config.publication(),
              trustsSlot));
    }
    List<Baseline> baselines =
        found.contains(Optional.<Baseline>empty())
            ? List.of()
            : found.stream().map(Optional::orElseThrow).toList();
    outboxes = baselines.stream().map(Baseline::outbox).toList();
    installations =
        baselines.stream().map(each -> each.outbox().installation()).distinct().toList();
    return baselines;
  }

  /** Returns null for the row with which an installation forbids reading its tables. */
  private static @Nullable Baseline baselineOf(String installation, ResultSet row)
      throws SQLException {
    if (row.getString(1) == null) {
      return null;
    }
    long position = row.getObject(3) == null ? Baseline.INFINITE : row.getLong(3);
    return new Baseline(new OutboxName(installation, row.getString(1), row.getString(2)), position);
  }

  @Override
  public boolean mayBypassSlot() throws SQLException {
    for (OutboxName outbox : outboxes) {
      if (!DatabaseCheck.routingProblems(database, config, outbox.plainName()).isEmpty()
          || !mayRead(outbox)) {
        return false;
      }
    }
    return !answers("outbox_cdc_may_bypass").contains(false);
  }

  /** Streaming needs neither the privilege to read a table, nor an exemption from its policies. */
  private boolean mayRead(OutboxName outbox) throws SQLException {
    try {
      database.run("SELECT xmin, * FROM %s LIMIT 0".formatted(outbox.quotedName()));
      return true;
    } catch (SQLException e) {
      if ("42501".equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public boolean hasBacklog() throws SQLException {
    return answers("outbox_cdc_has_backlog").contains(true);
  }

  @Override
  public boolean mayAdvanceSlot() throws SQLException {
    String[] served = outboxes.stream().map(OutboxName::plainName).toArray(String[]::new);
    return database.one(PUBLISHES_ONLY, row -> row.getBoolean(1), config.publication(), served)
        && !answers("outbox_cdc_may_advance").contains(false);
  }

  /** Calls a function about the slot in each installation. */
  private List<Boolean> answers(String function) throws SQLException {
    List<Boolean> answers = new ArrayList<>();
    for (String installation : installations) {
      String call = "SELECT %s.%s(?::text)".formatted(installation, function);
      answers.add(database.one(call, row -> row.getBoolean(1), config.slot()));
    }
    return answers;
  }

  @Override
  public void bypassSlot(boolean isOn) throws SQLException {
    for (String installation : installations) {
      database.run(
          "SELECT %s.outbox_cdc_bypass(?::text, ?)".formatted(installation), config.slot(), isOn);
    }
  }

  @Override
  public long heldUntil(OutboxName outbox) throws SQLException {
    String call =
        "SELECT %s.outbox_cdc_held_until(?::text, ?::regclass)".formatted(outbox.installation());
    return database.one(call, row -> row.getLong(1), config.slot(), outbox.quotedName());
  }

  @Override
  public Writers writers(OutboxName outbox) throws SQLException {
    return database.one(
        WRITERS.formatted(outbox.installation()),
        row -> {
          String[] names = (String[]) row.getArray(2).getArray();
          Long[] ids = (Long[]) row.getArray(3).getArray();
          Boolean[] arePrepared = (Boolean[]) row.getArray(4).getArray();
          return new Writers(
              row.getLong(1),
              IntStream.range(0, names.length)
                  .mapToObj(i -> new Writer(names[i], ids[i], arePrepared[i]))
                  .toList(),
              row.getBoolean(5));
        },
        config.slot(),
        outbox.quotedName(),
        outbox.quotedName());
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return database.one(
        SNAPSHOT,
        row ->
            new Snapshot(
                (int) row.getLong(1),
                Stream.of((Long[]) row.getArray(2).getArray())
                    .map(Long::intValue)
                    .collect(Collectors.toSet())));
  }

  @Override
  public Page<Row> page(OutboxName outbox, long after, long until, long[] skipped)
      throws SQLException {
    return database.one(
        "SELECT positions, ids::text[], aggregates, scanned_until, first_positions FROM %s.outbox_cdc_waiting(?::text, ?::regclass, ?, ?, ?::bigint[], ?)"
            .formatted(outbox.installation()),
        row -> pageOf(outbox.plainName(), row),
        config.slot(),
        outbox.quotedName(),
        after,
        until,
        skipped,
        PAGE_ROWS);
  }

  private static Page<Row> pageOf(String outbox, ResultSet row) throws SQLException {
    Long[] positions = (Long[]) row.getArray(1).getArray();
    String[] ids = (String[]) row.getArray(2).getArray();
    String[] aggregates = (String[]) row.getArray(3).getArray();
    Long[] first = (Long[]) row.getArray(5).getArray();
    return new Page<>(
        IntStream.range(0, positions.length)
            .mapToObj(
                i -> new Row(new RowKey(outbox, first[i], ids[i]), positions[i], aggregates[i]))
            .sorted(Comparator.comparingLong(Row::position))
            .toList(),
        row.getLong(4));
  }

  @Override
  public List<RowState> states(OutboxName outbox, List<RowKey> keys) throws SQLException {
    return database.query(
        "SELECT %s.outbox_cdc_states(?::text, ?::regclass, ?::bigint[], ?::uuid[])"
            .formatted(outbox.installation()),
        row -> RowState.valueOf(row.getString(1).toUpperCase(Locale.ROOT)),
        config.slot(),
        outbox.quotedName(),
        keys.stream().mapToLong(RowKey::position).toArray(),
        keys.stream().map(RowKey::id).toArray(String[]::new));
  }

  @Override
  public long flush(OutboxName outbox) throws SQLException {
    return rows.flush(outbox);
  }

  @Override
  public Page<Stored> read(
      OutboxName outbox, long after, long until, long[] skipped, Position offset)
      throws SQLException {
    try {
      return rows.read(outbox, after, until, skipped, offset);
    } catch (SQLException e) {
      // A role that may not read the table can still stream, as long as no row waits there.
      Page<Row> keys = "42501".equals(e.getSQLState()) ? page(outbox, after, until, skipped) : null;
      if (keys == null || !keys.rows().isEmpty()) {
        throw e;
      }
      return new Page<>(List.of(), keys.until());
    }
  }

  @Override
  public boolean repairSlot() throws SQLException {
    String fault = null;
    for (String installation : installations) {
      fault =
          database
              .one(
                  "SELECT %s.outbox_cdc_slot_fault(?::text, ?::text)".formatted(installation),
                  row -> Optional.ofNullable(row.getString(1)),
                  config.slot(),
                  config.publication())
              .orElse(null);
      if (fault == null) {
        return false;
      }
    }
    if (fault == null) {
      return false;
    } else if (!fault.equals("slot_missing")) {
      // This connection has the reader's lock, so no other task can have replaced the slot.
      database.run("SELECT pg_drop_replication_slot(?::name)", config.slot());
    }
    LOG.warn(
        "Creating slot [{}] again ({}). This waits for all open transactions",
        config.slot(),
        fault);
    createSlot();
    return true;
  }

  private void createSlot() throws SQLException {
    try (CdcConnection creating =
        CdcConnection.open(config, session -> session.with("lock_timeout", "0"))) {
      // The failover flag lets a standby that synchronizes slots take this one over.
      String call =
          "SELECT pg_create_logical_replication_slot(?::name, 'pgoutput'%s)"
              .formatted(creating.major() >= 17 ? ", false, false, true" : "");
      creating.whileDecoding(() -> creating.query(call, row -> true, config.slot()));
    }
  }
}
