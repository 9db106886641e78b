package org.outboxconnect.it.inbox;

import java.net.ConnectException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.outboxconnect.sql.SqlMigrator;

/** The ways in which a handler fails. */
enum Failure {
  /** The policy dead-letters it at once, so it is planned only for good. */
  REJECTED(false, null),

  /** The policy pauses its partition. If it lasts, the wait ends and attempts count. */
  CONNECTION_REFUSED(false, null),

  /** Before it has written anything. */
  THROWN_AT_ONCE(true, null),

  /** When the effect is written already, and has to go again. */
  THROWN_AFTER_THE_EFFECT(false, null),

  SQL_ERROR(false, "SELECT absent"),

  /** The handler returns as if nothing were wrong; the transaction is aborted. */
  SWALLOWED_SQL_ERROR(false, "SELECT absent"),

  /** Another transaction was first: no attempt of the record. */
  CONFLICT(false, "DO 'BEGIN RAISE SQLSTATE ''40001''; END'");

  private final boolean beforeEffect;
  private final String sql;

  Failure(boolean beforeEffect, String sql) {
    this.beforeEffect = beforeEffect;
    this.sql = sql;
  }

  /** Whether it comes before the effect rather than after it. */
  boolean isBeforeEffect() {
    return beforeEffect;
  }

  /**
   * There, a swallowed error matters only if it has rolled back the transaction, as a deadlock
   * does.
   */
  private String onMySql() {
    return this == CONFLICT
        ? "SIGNAL SQLSTATE '40001'"
        : this == SWALLOWED_SQL_ERROR ? "ROLLBACK" : sql;
  }

  void happen(Connection connection) throws SQLException {
    if (this == REJECTED) {
      throw new IllegalArgumentException(name());
    } else if (this == CONNECTION_REFUSED) {
      throw new IllegalStateException(new ConnectException());
    } else if (sql == null) {
      throw new IllegalStateException(name());
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute(SqlMigrator.supports(connection) ? onMySql() : sql);
    } catch (SQLException failed) {
      if (this != SWALLOWED_SQL_ERROR) {
        throw failed;
      }
    }
  }
}
