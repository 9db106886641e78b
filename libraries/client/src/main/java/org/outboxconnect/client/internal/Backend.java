package org.outboxconnect.client.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;

/**
 * Wraps a connection, and provides the operations that differ between PostgreSQL and the other SQL
 * databases.
 */
public sealed interface Backend permits PostgresBackend, StandardBackend {

  /**
   * Returns the backend for a connection, without sending anything to the server. This method is
   * the place where the client library decides which kind of database it is connected to.
   */
  static Backend of(Connection connection) throws SQLException {
    return Sql.of(connection)
        .<Backend>map(StandardBackend::new)
        .orElseGet(() -> new PostgresBackend(connection));
  }

  /** The statements that {@link #inAutoCommit} runs. Each statement commits separately. */
  @FunctionalInterface
  interface Work<T> {
    /** Runs the statements. */
    T on(Backend backend) throws SQLException;
  }

  /**
   * Runs the work on a borrowed connection in auto-commit mode. The connection is first set to
   * auto-commit and READ COMMITTED, because a pool may hand out connections with auto-commit off or
   * at another isolation level.
   */
  static <T> T inAutoCommit(DataSource pool, Work<T> work) throws SQLException {
    return SqlDatabase.borrow(
        pool,
        connection ->
            work.on(
                Sql.of(connection)
                    .<Backend>map(sql -> new StandardBackend(sql.readingPrimary()))
                    .orElseGet(() -> new PostgresBackend(connection))));
  }

  /**
   * Whether the database aborts the whole transaction when a statement fails, as PostgreSQL does.
   * On other databases, the client has to roll the transaction back itself.
   */
  boolean abortsTransactions();

  /**
   * Returns an object with which the caller can later check that the current transaction is still
   * open. That check is needed because many databases roll a transaction back after a deadlock, and
   * let the next statement begin a new one. Without the check, the caller might commit that new
   * transaction, which lacks the changes from before the deadlock.
   */
  SqlDialect.TransactionMark markTransaction() throws SQLException;

  /**
   * Makes the commit of the current transaction wait until it is flushed to disk. A consumer needs
   * this because it commits its Kafka offset after the database transaction. If a database crash
   * then lost the transaction, Kafka would not redeliver the records, and their effects would be
   * lost.
   */
  void requireDurableCommit() throws SQLException;

  /**
   * Looks for a defect in the definition of table {@code inbox}, such as a missing primary key.
   * Only PostgreSQL is checked; the result is empty for other databases.
   */
  Optional<InboxDefect> findDefect(InboxSchema schema) throws SQLException;

  /** Deletes the inbox row of a message. */
  void forget(InboxSchema schema, String consumer, UUID message) throws SQLException;

  /** Whether the connection's role may delete inbox rows. */
  boolean mayForget(InboxSchema schema) throws SQLException;

  /** Returns the database's current time minus the given duration. */
  OffsetDateTime ago(InboxSchema schema, Duration time) throws SQLException;

  /** The consumers that have inbox rows. */
  List<String> consumers(InboxSchema schema) throws SQLException;

  /**
   * Deletes up to {@code limit} inbox rows that were received before {@code until}. Earlier calls
   * have already deleted the rows up to the time {@code after}, so an implementation may start its
   * scan there.
   */
  Pruned prune(InboxSchema schema, OffsetDateTime until, OffsetDateTime after, int limit)
      throws SQLException;

  /**
   * The result of one call of {@link #prune}: the number of deleted rows, and the time to pass as
   * {@code after} to the next call.
   */
  record Pruned(int deleted, OffsetDateTime reached) {}

  /** Deletes the expired rows of an outbox. */
  long cleanUp(String quotedTable, Duration retention) throws SQLException;
}
