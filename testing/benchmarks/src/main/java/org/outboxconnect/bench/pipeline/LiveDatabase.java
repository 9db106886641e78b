package org.outboxconnect.bench.pipeline;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Reads what a relay and its writers cost PostgreSQL, on a connection to the relay's database. */
final class LiveDatabase implements AutoCloseable {

  private final PostgresServer postgres;
  private final Connection connection;

  /** What the whole server has used since a start. */
  record Cost(double cpuMicros, long walBytes, long transactionIds) {}

  /** A running measurement. */
  interface Clock {
    Cost stop() throws SQLException;
  }

  LiveDatabase(PostgresServer postgres, String database) throws SQLException {
    this.postgres = postgres;
    this.connection = postgres.dataSource(database).getConnection();
  }

  Clock startClock() throws SQLException {
    long wal = walBytes();
    long transactionId = nextTransactionId();
    DatabaseCpu cpu = new DatabaseCpu(postgres.pid());
    return () -> new Cost(cpu.micros(), walBytes() - wal, nextTransactionId() - transactionId);
  }

  private long walBytes() throws SQLException {
    return number("SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint");
  }

  private long nextTransactionId() throws SQLException {
    return number("SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint");
  }

  /** Waits until our relay has deleted the rows of all events. */
  void awaitDeletes() {
    Wait.require(
        "an empty outbox",
        Duration.ofMinutes(1),
        () ->
            number("SELECT coalesce(max(position), 0) FROM outbox WHERE published_at IS NULL")
                == 0);
  }

  private long number(String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      rows.next();
      return rows.getLong(1);
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
