package org.outboxconnect.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;

/**
 * A savepoint that also works in a JTA or XA transaction. Drivers and pools refuse JDBC's savepoint
 * methods there, but the servers accept the equivalent SQL statements, so this class falls back to
 * those.
 *
 * @param savepoint the JDBC savepoint; null if the savepoint was set with an SQL statement instead
 */
public record ManagedSavepoint(Connection connection, String name, @Nullable Savepoint savepoint) {

  /**
   * Makes each savepoint's name unique. On MySQL, a savepoint replaces an outer one of the same
   * name.
   */
  private static final AtomicLong NUMBER = new AtomicLong();

  /** Sets a savepoint with a unique name. */
  public static ManagedSavepoint set(Connection connection) throws SQLException {
    String name = "outbox_inbox_" + NUMBER.incrementAndGet();
    try {
      return new ManagedSavepoint(connection, name, connection.setSavepoint(name));
    } catch (SQLException refused) {
      executeInstead(connection, "SAVEPOINT " + name, refused);
      return new ManagedSavepoint(connection, name, null);
    }
  }

  /** Releases the savepoint, and keeps the changes that were made after it. */
  public void release() throws SQLException {
    if (savepoint == null) {
      Queries.execute(connection, "RELEASE SAVEPOINT " + name);
    } else {
      connection.releaseSavepoint(savepoint);
    }
  }

  /** Undoes the changes that were made after the savepoint. */
  public void rollBack() throws SQLException {
    String sql = "ROLLBACK TO SAVEPOINT " + name;
    if (savepoint == null) {
      Queries.execute(connection, sql);
      return;
    }
    try {
      connection.rollback(savepoint);
    } catch (SQLException refused) {
      executeInstead(connection, sql, refused);
    }
  }

  private static void executeInstead(Connection connection, String sql, SQLException refused)
      throws SQLException {
    try {
      Queries.execute(connection, sql);
    } catch (SQLException alsoRefused) {
      throw refused;
    }
  }
}
