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
 * Runs short pieces of work in autocommit at READ COMMITTED, which takes no gap locks and sees no
 * uncommitted rows. The work relies on no state of a database session, and reads reach the primary,
 * so pools and proxies work. Thread-safe.
 */
public final class SqlDatabase implements AutoCloseable {

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Statements on one connection. */
  @FunctionalInterface
  public interface Work<T> {
    T on(Sql sql) throws SQLException;
  }

  private record Idle(Sql sql, long sinceNanos) {}

  private final DataSource source;
  private final int timeoutMillis;
  private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

  /**
   * Creates an instance that keeps the connections of a {@link UrlDataSource} open. Any other data
   * source is assumed to be a pool, and gets each connection back at once and unchanged.
   *
   * @param timeout how long to wait for each response from the database; zero for the data source's
   *     own setting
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
      // the server or a firewall may have dropped a connection that was idle this long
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
      close(); // after a failover, the idle connections also lead to the former primary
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
   * Makes the pool discard a connection. Without this, after a switchover the pool would keep
   * lending connections that lead to the former primary, which is read-only, until those
   * connections expire.
   */
  private static void evict(Connection connection) {
    try (connection;
        Statement statement = connection.createStatement()) {
      connection.abort(Runnable::run);
      statement.execute("SELECT 1"); // fails, which shows the pool that the connection is broken
    } catch (SQLException expected) {
      // The caller reports the original failure.
    }
  }

  /** Statements on a connection to any database. */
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
      // The driver cannot set a network timeout, so its own timeout applies. That is safe: if a
      // relay hangs, its time-limited claim on its buckets expires anyway.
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
