package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** What a run has to know of, and do to, the replication slot of a side. */
final class Slots {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration PASS_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration CHECK = Duration.ofMillis(10);

  private final PostgresServer postgres;

  Slots(PostgresServer postgres) {
    this.postgres = postgres;
  }

  /** Waits until a relay streams the slot. A slot is also active while it is being created. */
  void awaitActive(String slot) {
    Wait.require(
        "slot [%s] in use".formatted(slot),
        TIMEOUT,
        () -> count(slot, "active_pid IN (SELECT pid FROM pg_stat_replication)") == 1);
  }

  void awaitIdle(String slot) {
    Wait.require("slot [%s] idle".formatted(slot), TIMEOUT, () -> count(slot, "active") == 0);
  }

  /** Makes a checkpoint now, so that none falls into a drain. */
  void checkpoint() throws SQLException {
    try (Connection connection = postgres.connect();
        PreparedStatement statement = connection.prepareStatement("CHECKPOINT")) {
      statement.execute();
    }
  }

  String flushedLsn() throws SQLException {
    try (Connection connection = postgres.connect()) {
      return Queries.one(connection, "SELECT pg_current_wal_flush_lsn()", row -> row.getString(1));
    }
  }

  /** Waits until the slot has confirmed an LSN, and returns that {@link System#nanoTime}. */
  long awaitConfirmed(String slot, String lsn) throws SQLException {
    String query =
        "SELECT count(*) > 0 FROM pg_replication_slots WHERE slot_name = '%s' AND confirmed_flush_lsn >= '%s'"
            .formatted(slot, lsn);
    long asked = System.nanoTime();
    long deadline = asked + PASS_TIMEOUT.toNanos();
    try (Connection connection = postgres.connect()) {
      while (!Queries.one(connection, query, row -> row.getBoolean(1))) {
        if (asked - deadline > 0) {
          throw new IllegalStateException("Expected slot [%s] to pass %s".formatted(slot, lsn));
        }
        Moment.await(System.nanoTime() + CHECK.toNanos());
        asked = System.nanoTime();
      }
    }
    return asked;
  }

  /** Drops the slot if it exists, once nobody uses it any more. */
  void drop(String slot) throws SQLException {
    awaitIdle(slot);
    try (Connection connection = postgres.connect();
        PreparedStatement statement =
            connection.prepareStatement(
                "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
                    + " WHERE slot_name = ?")) {
      statement.setString(1, slot);
      statement.execute();
    }
  }

  private int count(String slot, String condition) {
    try (Connection connection = postgres.connect();
        PreparedStatement statement =
            connection.prepareStatement(
                "SELECT count(*) FROM pg_replication_slots WHERE slot_name = ? AND " + condition)) {
      statement.setString(1, slot);
      try (ResultSet rows = statement.executeQuery()) {
        rows.next();
        return rows.getInt(1);
      }
    } catch (SQLException e) {
      throw new IllegalStateException("Cannot read pg_replication_slots", e);
    }
  }
}
