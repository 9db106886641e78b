package org.outboxconnect.connect.internal.cdc.postgres;

import java.nio.ByteBuffer;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.Queries.RowMapper;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.postgresql.internal.Jdbc;
import org.outboxconnect.postgresql.internal.replication.Standbys;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.Oid;
import org.postgresql.jdbc.PgArray;

/**
 * The autocommit connection on which the connector runs its own queries, as opposed to the
 * replication connection that reads the slot. It never reconnects, so everything that is read
 * through it describes one server. Threads may share it.
 */
public final class CdcConnection implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** How long the server waits for a worker that may be frozen, before it ends the connection. */
  public static final Duration FROZEN_AFTER = Duration.ofSeconds(10);

  private static final String LOCK_TIMEOUT = "10s";
  private static final SessionSettings SESSION =
      SessionSettings.BOOKKEEPING
          .endingIfStuck(FROZEN_AFTER)
          .with("row_security", "off")
          .with("lock_timeout", LOCK_TIMEOUT)
          .with("jit", "off")
          .with("TimeZone", "UTC");

  /**
   * Finds the installations, which are the schemas in which the outbox migrations ran. The query
   * recognizes such a schema by its function {@code outbox_cdc_check}. It also checks that
   * function's owner, because any role could create a function with this name.
   */
  private static final String INSTALLATIONS =
      """
      SELECT DISTINCT pronamespace::regnamespace::text FROM pg_proc
      WHERE proname = 'outbox_cdc_check' AND %s
        AND EXISTS (SELECT FROM pg_roles AS owner WHERE rolname ~ '^outbox_owner(_|$)' AND pg_has_role(proowner, owner.oid, 'MEMBER'))
        AND has_function_privilege(oid, 'EXECUTE') AND has_schema_privilege(pronamespace, 'USAGE')
      ORDER BY 1
      """
          .formatted(Installations.CONTAIN_FUNCTION);

  /**
   * A callback that runs database statements. Methods such as {@link #inTurn} take such a callback,
   * and run it under a specific timeout.
   */
  public interface Work<T> {
    T run() throws SQLException;
  }

  private final Connection connection;
  private volatile List<String> installations = List.of();

  /**
   * Lets one thread at a time set {@code lock_timeout} and run its statements. The threads share
   * the connection, but need different timeouts (see {@link #inTurn}). Without this Java lock, one
   * thread could change the timeout before another thread's statements have run. The lock is fair,
   * so that background work cannot starve the queries that new events wait for.
   */
  private final ReentrantLock turn = new ReentrantLock(true);

  private final Set<Thread> inPeriodicWork = ConcurrentHashMap.newKeySet();
  private String lockTimeout = LOCK_TIMEOUT;

  private CdcConnection(Connection connection) {
    this.connection = connection;
  }

  public static CdcConnection open(CdcConfig config) throws SQLException {
    return open(config, session -> session);
  }

  /** Opens a connection whose session settings differ from the usual ones. */
  static CdcConnection open(CdcConfig config, UnaryOperator<SessionSettings> changes)
      throws SQLException {
    CdcConnection database = new CdcConnection(connect(config, config.driverProperties()));
    try {
      database.timeOutAfter(TIMEOUT);
      changes.apply(SESSION).apply(database.connection);
      return database;
    } catch (SQLException e) {
      database.close();
      throw e;
    }
  }

  /** Throws unless the role may open a replication connection. */
  static void tryReplication(CdcConfig config) throws SQLException {
    try {
      connectForReplication(config, config.driverProperties()).close();
    } catch (SQLException e) {
      if ("42501".equals(e.getSQLState())) {
        throw new SQLException("The connector's role lacks REPLICATION", e.getSQLState());
      } else if (!"53300".equals(e.getSQLState())) { // A WAL sender can become free later.
        throw e;
      }
    }
  }

  public static Connection connectForReplication(CdcConfig config, Properties properties)
      throws SQLException {
    properties.setProperty("replication", "database");
    properties.setProperty("preferQueryMode", "simple");
    properties.setProperty("assumeMinServerVersion", "9.4");
    return connect(config, properties);
  }

  public static Connection connect(CdcConfig config, Properties properties) throws SQLException {
    return JdbcDriver.connect(config.jdbcUrl(), properties);
  }

  /**
   * Returns the {@code wal_sender_timeout} of the connection's role and options, in milliseconds.
   */
  public long senderTimeoutMillis() throws SQLException {
    return one(
        "SELECT setting::bigint FROM pg_catalog.pg_settings WHERE name = 'wal_sender_timeout'",
        row -> row.getLong(1));
  }

  /**
   * Makes the server also end this connection if it is idle, so that a frozen worker loses its
   * locks. On Linux, the server also notices a killed worker in the middle of a long statement.
   */
  void endIfIdle() throws SQLException {
    run(
        """
        SELECT set_config('idle_session_timeout', ?, false),
          CASE WHEN version() LIKE '%linux%' THEN set_config('client_connection_check_interval', '500ms', false) END
        """,
        FROZEN_AFTER.toMillis() + "ms");
  }

  public int major() throws SQLException {
    return connection.getMetaData().getDatabaseMajorVersion();
  }

  /**
   * Returns the quoted names of the schemas in which the outbox migrations ran, as {@link
   * #findInstallations()} last found them.
   */
  public List<String> installations() {
    return installations;
  }

  /**
   * Searches for the installations again. There can be several, because each tenant schema may have
   * run its own migrations.
   */
  synchronized void findInstallations() throws SQLException {
    List<String> found = query(INSTALLATIONS, row -> row.getString(1));
    // Keep the same list instance if nothing has changed, so that callers can compare it cheaply.
    if (!found.equals(installations)) {
      installations = found;
    }
  }

  /** Whether an installation has a function of this name that the connector's role may execute. */
  boolean mayCall(String installation, String function) throws SQLException {
    return one(
        "SELECT EXISTS (SELECT FROM pg_proc WHERE pronamespace = to_regnamespace(?) AND proname = ?::name AND has_function_privilege(oid, 'EXECUTE'))",
        row -> row.getBoolean(1),
        installation,
        function);
  }

  /**
   * Calls an SQL function, and commits as durably as a writer's transaction does, so the commit
   * also waits for the synchronous standbys.
   */
  <T> T oneDurably(String call, RowMapper<T> mapper, Object... parameters) throws SQLException {
    return one(
        "SELECT %s FROM set_config('synchronous_commit', '%s', true)"
            .formatted(call, Standbys.commitLevel(connection)),
        mapper,
        parameters);
  }

  /**
   * Encodes the rows' IDs as a binary {@code uuid[]}, because parsing text takes the server long.
   */
  Array idsOf(List<RowKey> rows) throws SQLException {
    int bytesPerId = 2 * Long.BYTES;
    ByteBuffer array =
        ByteBuffer.allocate(5 * Integer.BYTES + rows.size() * (Integer.BYTES + bytesPerId));
    // The header has one dimension, no nulls, the type, the length, and the first index.
    array.putInt(1).putInt(0).putInt(Oid.UUID).putInt(rows.size()).putInt(1);
    for (RowKey row : rows) {
      UUID id = UUID.fromString(row.id());
      array
          .putInt(bytesPerId)
          .putLong(id.getMostSignificantBits())
          .putLong(id.getLeastSignificantBits());
    }
    return new PgArray(connection.unwrap(BaseConnection.class), Oid.UUID_ARRAY, array.array());
  }

  static long[] positionsOf(List<RowKey> rows) {
    return rows.stream().mapToLong(RowKey::position).toArray();
  }

  /**
   * Returns the plain JDBC connection, for the helper classes that the connector shares with {@code
   * outboxctl}. If a helper runs a statement that locks a table, call that helper inside {@link
   * #inTurn}, which sets the lock timeout.
   */
  Connection jdbc() {
    return connection;
  }

  /**
   * Runs statements with the {@code lock_timeout} that the calling thread needs: a short timeout
   * inside {@link #unlessLocked}, and the usual timeout elsewhere.
   */
  <T> T inTurn(Work<T> statements) throws SQLException {
    String wanted =
        inPeriodicWork.contains(Thread.currentThread()) ? Jdbc.PERIODIC_LOCK_TIMEOUT : LOCK_TIMEOUT;
    turn.lock();
    try {
      if (!wanted.equals(lockTimeout)) {
        Jdbc.setLockTimeout(connection, wanted);
        lockTimeout = wanted;
      }
      return statements.run();
    } finally {
      turn.unlock();
    }
  }

  /**
   * Runs periodic work, whose statements wait only briefly for a lock.
   *
   * @return the result of the work, or empty if a statement timed out while waiting for a lock
   */
  public <T> Optional<T> unlessLocked(Work<T> work) throws SQLException {
    inPeriodicWork.add(Thread.currentThread());
    try {
      return Optional.of(work.run());
    } catch (SQLException e) {
      if (Jdbc.isLockTimeout(e)) {
        return Optional.empty();
      }
      throw e;
    } finally {
      inPeriodicWork.remove(Thread.currentThread());
    }
  }

  public <T> List<T> query(String sql, RowMapper<T> mapper, Object... parameters)
      throws SQLException {
    return inTurn(() -> Queries.query(connection, sql, mapper, parameters));
  }

  /** Runs a query that always has a row, and returns that row. */
  public <T> T one(String sql, RowMapper<T> mapper, Object... parameters) throws SQLException {
    return inTurn(() -> Queries.one(connection, sql, mapper, parameters));
  }

  /** The rows of two queries. */
  record Both<A, B>(List<A> first, List<B> second) {}

  /** Runs two queries, separated by a semicolon, one after the other in one round trip. */
  <A, B> Both<A, B> queryBoth(
      String sql, RowMapper<A> first, RowMapper<B> second, Object... parameters)
      throws SQLException {
    return inTurn(() -> {
      try (PreparedStatement statement = Queries.prepare(connection, sql, parameters)) {
        statement.execute();
        List<A> firstRows = Queries.map(statement.getResultSet(), first);
        statement.getMoreResults();
        return new Both<>(firstRows, Queries.map(statement.getResultSet(), second));
      }
    });
  }

  /**
   * Runs statements in a transaction with immediate constraints. The SQL functions that settle rows
   * can then catch the error of a deferred trigger, which would otherwise fail the commit.
   *
   * @param commitLevel the value of {@code synchronous_commit}
   */
  <T> T inTransaction(String commitLevel, Work<T> statements) throws SQLException {
    return inTurn(() -> {
      try {
        run("BEGIN; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL synchronous_commit = " + commitLevel);
        return statements.run();
      } finally {
        if (!connection.isClosed()) {
          run("COMMIT");
        }
      }
    });
  }

  void run(String sql, Object... parameters) throws SQLException {
    inTurn(() -> Queries.run(connection, sql, parameters));
  }

  /**
   * Runs work that decodes the slot's WAL, with a network timeout of one hour. The usual timeout
   * could be too short, because the time that decoding takes grows with the size of the slot's
   * oldest transaction.
   */
  <T> T whileDecoding(Work<T> work) throws SQLException {
    timeOutAfter(Duration.ofHours(1));
    try {
      return work.run();
    } finally {
      if (!connection.isClosed()) {
        timeOutAfter(TIMEOUT);
      }
    }
  }

  private void timeOutAfter(Duration silence) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, Math.toIntExact(silence.toMillis()));
  }

  @Override
  public void close() {
    Jdbc.close(connection);
  }
}
