package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.sql.SqlFailure;

/** Runs the statements of a migration while writers and other migrations may be active. */
final class Ddl {

  private static final Semaphore H2_TURN = new Semaphore(1);
  private static final int ATTEMPTS = 5;

  /**
   * How long a statement is retried after lock timeouts. The time is long enough to wait for a long
   * transaction, or for another instance of the application that is building the same index.
   */
  private static final long LOCK_PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(10);

  private Ddl() {}

  /**
   * Runs the statements in order. On MySQL, a statement that waits for a table's lock also blocks
   * all later writers of that table. This method therefore lets a statement wait only briefly, and
   * retries it after a lock timeout.
   *
   * @param hasWriters whether the tables are already installed, so that other sessions may be
   *     writing to them
   */
  @SuppressWarnings({"try", "UnusedVariable"})
  static void apply(Sql sql, List<String> statements, boolean hasWriters) throws SQLException {
    int timeout = SqlDatabase.networkTimeout(sql.connection());
    // Turn the network timeout off, because building an index can take a long time.
    SqlDatabase.setNetworkTimeout(sql.connection(), 0);
    try (Sql.Step network = () -> SqlDatabase.setNetworkTimeout(sql.connection(), timeout);
        Sql.Step locks = shortenLockWaits(sql);
        Sql.Step turn = awaitTurn(sql)) {
      for (String statement : statements) {
        apply(sql, statement, hasWriters);
      }
    }
  }

  /**
   * On H2, waits until no other migration in this JVM is running. H2 can lose a table that two
   * sessions alter at once. A lock within the JVM is enough to prevent that, because all sessions
   * of an H2 database are normally in one JVM.
   */
  private static Sql.Step awaitTurn(Sql sql) {
    if (!(sql.dialect() instanceof H2Dialect)) {
      return () -> {};
    }
    H2_TURN.acquireUninterruptibly();
    return H2_TURN::release;
  }

  private static Sql.Step shortenLockWaits(Sql sql) throws SQLException {
    if (!(sql.dialect() instanceof MySqlDialect)) {
      return () -> {};
    }
    long seconds = sql.number("SELECT @@SESSION.lock_wait_timeout").orElseThrow();
    sql.execute("SET SESSION lock_wait_timeout = 1");
    return () -> sql.execute("SET SESSION lock_wait_timeout = " + seconds);
  }

  /**
   * On H2, pauses all other sessions during an ALTER. H2 alters a table by copying it, and would
   * lose the rows that are inserted meanwhile.
   */
  private static Sql.Step pauseOthers(Sql sql, Statement ddl, String statement)
      throws SQLException {
    if (!(sql.dialect() instanceof H2Dialect) || !statement.startsWith("ALTER")) {
      return () -> {};
    }
    ddl.execute("SET EXCLUSIVE 1");
    return () -> ddl.execute("SET EXCLUSIVE 0");
  }

  /**
   * Runs one statement. If the statement fails because the object that it creates already exists,
   * the statement counts as done.
   *
   * <p>If another migration runs the same DDL at the same time, the statement can also fail with an
   * error that does not show whether the object was created. This method therefore retries the
   * statement after most other errors.
   */
  @SuppressWarnings({"try", "UnusedVariable"})
  private static void apply(Sql sql, String statement, boolean hasWriters) throws SQLException {
    long start = System.nanoTime();
    for (int attempt = 1; ; attempt++) {
      try (Statement ddl = sql.connection().createStatement();
          Sql.Step others = hasWriters ? pauseOthers(sql, ddl, statement) : () -> {}) {
        ddl.execute(statement);
        return;
      } catch (SQLException e) {
        SqlFailure failure = sql.dialect().classify(e);
        if (failure == SqlFailure.ALREADY_EXISTS || failure == SqlFailure.DUPLICATE_KEY) {
          return;
        } else if (failure == SqlFailure.DENIED
            || failure == SqlFailure.UNAVAILABLE
            || Thread.currentThread().isInterrupted()
            || (failure == SqlFailure.LOCK_TIMEOUT
                ? System.nanoTime() - start > LOCK_PATIENCE_NANOS
                : attempt >= ATTEMPTS)) {
          throw failed(sql, statement, e);
        }
        LockSupport.parkNanos(
            TimeUnit.MILLISECONDS.toNanos(Math.min(5_000, 100L * attempt * attempt)));
      }
    }
  }

  /**
   * Creates the exception for a failed statement. The exception includes the driver's message. That
   * message cannot reveal any event data, because the statements of a migration contain no such
   * data.
   */
  private static SQLException failed(Sql sql, String statement, SQLException error) {
    return new HintedSqlException(
        "%s failed: %s".formatted(statement.replaceFirst("(?s) \\(.*", ""), Sql.reasonOf(error)),
        "fix the cause and migrate again, which continues from here"
            + switch (sql.dialect().classify(error)) {
              case DENIED -> "; the user needs CREATE, ALTER, INDEX, INSERT, UPDATE and SELECT";
              case LOCK_TIMEOUT -> "; a long transaction is using the table";
              default -> "";
            },
        sql.translate(error).getSQLState(),
        error.getErrorCode());
  }
}
