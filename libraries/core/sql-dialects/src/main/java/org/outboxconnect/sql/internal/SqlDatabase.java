package org.outboxconnect.sql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlFailure;

/**
 * Runs short pieces of work in autocommit mode, at the isolation level READ COMMITTED. At that
 * level, a statement takes no gap locks and sees no uncommitted rows.
 *
 * <p>This class can be used with connection pools and proxies, because the work does not rely on
 * the state of a database session. A proxy may send queries to a replica, so this class uses {@link
 * Sql#readingPrimary} to make every query reach the primary server. Thread-safe.
 */
public final class SqlDatabase implements AutoCloseable {

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A piece of work that runs its statements on one connection, through an {@link Sql}. */
  @FunctionalInterface
  public interface Work<T> {
    T on(Sql sql) throws SQLException;
  }

  private record Idle(Sql sql, long sinceNanos) {}

  private final DataSource source;
  private final int timeoutMillis;
  private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

  /**
   * Creates an instance. If the data source is a {@link UrlDataSource}, this instance keeps the
   * connections open for reuse. Any other data source is assumed to be a pool. A connection then
   * goes back to the pool right after each piece of work, with its settings restored.
   *
   * @param timeout how long to wait for each response from the database; zero to keep the data
   *     source's own timeout
   */
  public SqlDatabase(DataSource source, Duration timeout) {
    this.source = source;
    this.timeoutMillis = (int) timeout.toMillis();
  }

  /** Where the connections come from. */
  public DataSource dataSource() {
    return source;
  }

  /** Runs the work on one connection, and returns its result. */
  public <T> T call(Work<T> work) throws SQLException {
    return source instanceof UrlDataSource ? onOwn(work) : onBorrowed(work);
  }

  private <T> T onOwn(Work<T> work) throws SQLException {
    Idle last = idle.pollFirst();
    for (;
        last != null && System.nanoTime() - last.sinceNanos > IDLE_NANOS;
        last = idle.pollFirst()) {
      // Do not reuse a connection that has been idle this long, because the server or a firewall
      // may have dropped it.
      close(last.sql.connection());
    }
    Connection connection = last == null ? source.getConnection() : last.sql.connection();
    try {
      connection.setAutoCommit(true);
      Sql sql = last == null ? prepare(readCommitted(connection)) : last.sql;
      T result = work.on(sql);
      idle.addFirst(new Idle(sql, System.nanoTime()));
      return result;
    } catch (SQLException | RuntimeException | VirtualMachineError e) {
      close(connection);
      // Close the idle connections too. If a failover has caused the failure, they are still
      // connected to the former primary.
      close();
      throw e;
    }
  }

  private <T> T onBorrowed(Work<T> work) throws SQLException {
    return borrow(
        source,
        connection -> {
          int timeout = networkTimeout(connection);
          try {
            return work.on(prepare(connection));
          } catch (SQLException e) {
            if (SqlFailure.of(e) == SqlFailure.READ_ONLY) {
              evict(connection);
            }
            throw e;
          } finally {
            if (!connection.isClosed()) {
              setNetworkTimeout(connection, timeout);
            }
          }
        });
  }

  /**
   * Makes the pool discard a connection. After a switchover, the pool's connections are still
   * connected to the former primary, which has become read-only. Without this method, the pool
   * would keep lending those connections until they expire.
   */
  private static void evict(Connection connection) {
    try (connection;
        Statement statement = connection.createStatement()) {
      connection.abort(Runnable::run);
      // This statement fails on the aborted connection, which shows the pool that the connection
      // is broken.
      statement.execute("SELECT 1");
    } catch (SQLException expected) {
      // Ignore this intended failure. The caller rethrows the original error, which showed that the
      // server is read-only.
    }
  }

  /**
   * A piece of work that runs its statements on a plain JDBC connection. Unlike {@link Work}, it
   * also runs on a database for which no {@code SqlDialect} exists.
   */
  @FunctionalInterface
  public interface Borrower<T> {
    T on(Connection connection) throws SQLException;
  }

  /**
   * Runs the work on a connection from the pool, in autocommit at READ COMMITTED. It restores both
   * settings before it gives the connection back.
   */
  public static <T> T borrow(DataSource pool, Borrower<T> work) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(true);
      int isolation = connection.getTransactionIsolation();
      try {
        readCommitted(connection);
        return work.on(connection);
      } finally {
        if (!connection.isClosed()) {
          setIsolation(connection, isolation);
          connection.setAutoCommit(autoCommit);
        }
      }
    }
  }

  private Sql prepare(Connection connection) throws SQLException {
    Optional<Sql> sql = Sql.of(connection);
    if (sql.isEmpty()) {
      throw new HintedSqlException(
          "No dialect supports " + connection.getMetaData().getDatabaseProductName(),
          "implement SqlDialect for it; see docs/guides/other-sql-databases.md",
          "0A000",
          0);
    }
    if (timeoutMillis > 0) {
      setNetworkTimeout(connection, timeoutMillis);
    }
    return sql.get().readingPrimary();
  }

  private static Connection readCommitted(Connection connection) throws SQLException {
    if (connection
        .getMetaData()
        .supportsTransactionIsolationLevel(Connection.TRANSACTION_READ_COMMITTED)) {
      setIsolation(connection, Connection.TRANSACTION_READ_COMMITTED);
    }
    return connection;
  }

  static int networkTimeout(Connection connection) throws SQLException {
    try {
      return connection.getNetworkTimeout();
    } catch (SQLFeatureNotSupportedException optional) {
      return 0;
    }
  }

  static void setNetworkTimeout(Connection connection, int millis) throws SQLException {
    try {
      connection.setNetworkTimeout(Runnable::run, millis);
    } catch (SQLFeatureNotSupportedException optional) {
      // The driver cannot set a network timeout, so its own timeout applies. A polling relay may
      // then hang in a statement, but that is safe. The relay has claimed its share of the
      // aggregates only for a limited time, so other relays can take that share over.
    }
  }

  private static void setIsolation(Connection connection, int level) throws SQLException {
    if (connection.getTransactionIsolation() != level) {
      connection.setTransactionIsolation(level);
    }
  }

  /** Closes the idle connections. This object can still be used afterwards. */
  @Override
  public void close() {
    for (Idle last; (last = idle.pollFirst()) != null; ) {
      close(last.sql.connection());
    }
  }

  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException alreadyLost) {
      // Ignore the failure, because a connection that is already lost has nothing to release.
    }
  }

  /** Names the database without revealing secrets. */
  @Override
  public String toString() {
    return source instanceof UrlDataSource
        ? source.toString()
        : "the database of " + source.getClass().getSimpleName();
  }
}
