package org.outboxconnect.connect.internal.cdc.postgres;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.outboxconnect.postgresql.internal.replication.Standbys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the state of the replication slot, and calls the SQL functions that record its confirmed
 * positions and its problems.
 */
final class PostgresSlotStore implements SlotStore {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSlotStore.class);

  /**
   * Reads a {@link Moment}. The result has no row if the slot is inactive. Each batch of live
   * events waits for this query, so it must stay cheap.
   */
  private static final String OBSERVE =
      """
      SELECT pg_current_wal_insert_lsn() - '0/0', (extract(epoch FROM now()) * 1000000)::bigint,
        hashtextextended(ARRAY(
          SELECT (p.oid, p.xmin, entry.oid, prrelid::regclass)
          FROM pg_publication AS p LEFT JOIN pg_publication_rel AS entry ON prpubid = p.oid WHERE pubname = ?::name)::text, 0)
      FROM pg_get_replication_slots() WHERE slot_name = ?::name AND active
      """;

  /**
   * Counts the slot's messages, and searches them for the BEGIN message of a given transaction. In
   * the pgoutput protocol, that message consists of 'B' (byte 66), the commit LSN, the commit time
   * and the transaction ID. The query compares the last two fields, which take 12 bytes.
   */
  private static final String FIND_TRANSACTION =
      """
      SELECT count(*), bool_or(get_byte(data, 0) = 66 AND substr(data, 10, 12) = ?)
      FROM pg_logical_slot_peek_binary_changes(?::name, nullif(?, '')::pg_lsn, nullif(?, 0),
        'proto_version', '1', 'publication_names', quote_ident(?), 'messages', ?)
      """;

  /**
   * Tests whether the server has started after a commit, but with a WAL that ended before it. A
   * start leaves a checkpoint at the end of the WAL, and every later checkpoint follows that one.
   */
  private static final String STARTED_BEFORE_LSN =
      """
      SELECT CASE WHEN pg_postmaster_start_time() > ?::timestamptz
        THEN (pg_control_checkpoint()).checkpoint_lsn - '0/0' < ? ELSE false END
      """;

  /** The SQLSTATEs with which a managed server can refuse {@code pg_control_checkpoint}. */
  private static final String UNAVAILABLE = "42501|0A000";

  /**
   * Every event waits for the search, which only spares duplicates unless exactly-once is required.
   */
  private static final String MAX_PEEK_TIME = "10s";

  private static final String LIMIT_TIME = "SELECT set_config('statement_timeout', ?, false)";

  /**
   * Advances a slot, unless it reads a partitioned table. A partition that was created and dropped
   * since the slot's position leaves no trace, so nothing proves that its events were delivered.
   */
  private static final String ADVANCE =
      """
      SELECT pg_replication_slot_advance(?::name, ?::pg_lsn) WHERE NOT EXISTS (
        SELECT FROM pg_publication AS p JOIN pg_publication_rel ON prpubid = p.oid
        JOIN pg_partitioned_table ON partrelid = prrelid WHERE pubname = ?::name)
      """;

  private record Peek(int messages, boolean found) {}

  private final CdcConnection database;
  private final CdcConfig config;
  private volatile boolean hasSeenActiveSlot;
  private long earlierLsn;
  private long nextWarningNanos = System.nanoTime();

  PostgresSlotStore(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  @Override
  public Moment observe() throws SQLException {
    List<Moment> found =
        database.query(
            OBSERVE,
            row -> new Moment(row.getLong(1), row.getLong(2), row.getLong(3)),
            config.publication(),
            config.slot());
    if (found.isEmpty()) {
      throw new InactiveSlotException(config.slot());
    }
    hasSeenActiveSlot = true;
    return found.get(0);
  }

  /** Whether {@link #observe} has ever succeeded. */
  boolean hasSeenActiveSlot() {
    return hasSeenActiveSlot;
  }

  @Override
  public long idlePosition() throws SQLException {
    DatabaseCheck.requireReplication(database, config);
    return idlePosition(database, config);
  }

  @Override
  public boolean isInUse() throws SQLException {
    return database.one(ServerWatch.IS_ACTIVE, row -> row.getBoolean(1), config.slot());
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
  public boolean contains(Position offset) throws SQLException {
    // Whether a transaction that has only logical decoding messages counts depends on the reader
    // that has created the offset.
    database.run(LIMIT_TIME, config.requiresExactlyOnce() ? "0" : MAX_PEEK_TIME);
    try {
      return database.whileDecoding(() -> contains(offset, false) || contains(offset, true));
    } finally {
      if (!database.jdbc().isClosed()) {
        database.run(LIMIT_TIME, "0");
      }
    }
  }

  private boolean contains(Position offset, boolean withMessages) throws SQLException {
    Peek before = peek(offset, PgOutput.lsnText(offset.commitLsn()), 0, withMessages);
    return before.found || peek(offset, "", before.messages + 1, withMessages).found;
  }

  private Peek peek(Position offset, String upToLsn, int upToMessages, boolean withMessages)
      throws SQLException {
    byte[] identity =
        ByteBuffer.allocate(12)
            .putLong(offset.commitMicros() - PgOutput.POSTGRES_EPOCH_MICROS)
            .putInt((int) offset.transactionId())
            .array();
    return database.one(
        FIND_TRANSACTION,
        row -> new Peek(row.getInt(1), row.getBoolean(2)),
        identity,
        config.slot(),
        upToLsn,
        upToMessages,
        config.publication(),
        Boolean.toString(withMessages));
  }

  @Override
  public boolean precedesDrop(Position offset) throws SQLException {
    for (String installation : database.activeInstallations()) {
      if (database.one(
          "SELECT %s.outbox_cdc_precedes_drop(?::text, ?::pg_lsn, ?::timestamptz)"
              .formatted(installation),
          row -> row.getBoolean(1),
          config.slot(),
          PgOutput.lsnText(offset.commitLsn()),
          commitTimeOf(offset))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean hasUndone(Position offset) throws SQLException {
    if (offset.commitLsn() > endOfWal()) {
      return true;
    }
    try {
      return database.one(
          STARTED_BEFORE_LSN, row -> row.getBoolean(1), commitTimeOf(offset), offset.commitLsn());
    } catch (SQLException e) {
      if (String.valueOf(e.getSQLState()).matches(UNAVAILABLE)) {
        return false;
      }
      throw e;
    }
  }

  private static String commitTimeOf(Position offset) {
    return Instant.EPOCH.plus(offset.commitMicros(), ChronoUnit.MICROS).toString();
  }

  @Override
  public void recordConfirmation(long lsn) throws SQLException {
    for (String installation : database.activeInstallations()) {
      database.run(
          "SELECT %s.outbox_cdc_confirm(?::text, ?::pg_lsn)".formatted(installation),
          config.slot(),
          PgOutput.lsnText(lsn));
    }
  }

  @Override
  public void advance(long lsn) throws SQLException {
    try (CdcConnection advancing = CdcConnection.open(config)) {
      advancing.whileDecoding(() ->
          advancing.query(
              ADVANCE, row -> true, config.slot(), PgOutput.lsnText(lsn), config.publication()));
    }
  }

  @Override
  public void recordUndecodable() throws SQLException {
    inEachInstallation("outbox_cdc_undecodable(?::text)", config.slot());
  }

  @Override
  public void reportObstacle(@Nullable String reason) throws SQLException {
    for (String installation : database.activeInstallations()) {
      database.run(
          "SELECT %s.outbox_cdc_obstacle(?::text, nullif(?, ''))".formatted(installation),
          config.slot(),
          reason == null ? "" : reason);
    }
  }

  @Override
  public void reportGap(String reason) throws SQLException {
    inEachInstallation("outbox_note_gap(?::text, ?::text)", config.slot(), reason);
  }

  private void inEachInstallation(String call, Object... parameters) throws SQLException {
    for (String installation : database.installations()) {
      database.run("SELECT " + installation + "." + call, parameters);
    }
  }

  @Override
  public long endOfWal() throws SQLException {
    return database.one(
        "SELECT %s.outbox_cdc_wal_end() - '0/0'".formatted(database.activeInstallations().get(0)),
        row -> row.getLong(1));
  }

  @Override
  public long currentMicros() throws SQLException {
    return database.one(
        "SELECT (extract(epoch FROM now()) * 1000000)::bigint", row -> row.getLong(1));
  }

  @Override
  public long flushedLsn() throws SQLException {
    return database.inTurn(() -> Standbys.flushedLsn(database.jdbc()));
  }

  @Override
  public Optional<String> standbyBehind(String installation, long lsn) throws SQLException {
    Standbys standbys = new Standbys(database.jdbc(), installation, config.slot());
    Optional<String> behind = database.inTurn(() -> standbys.behind(lsn));
    if (behind.isPresent() && System.nanoTime() - nextWarningNanos >= 0) {
      // Warn only about a standby that still lacks what it lacked ten or more seconds ago.
      Optional<String> slow = database.inTurn(() -> standbys.behind(earlierLsn));
      slow.ifPresent(name ->
          LOG.warn(
              "All events of slot [{}] wait until the standby of slot [{}] has caught up, because a failover could otherwise undo or lose some. [Hint: check that standby]",
              config.slot(),
              name));
      earlierLsn = lsn;
      nextWarningNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(slow.isPresent() ? 60 : 10);
    }
    return behind;
  }
}
