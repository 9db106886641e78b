package org.outboxconnect.storetests;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** A new database of an SQL server. Servers start on first use, and end with the JVM. */
record JdbcStore(String url, String partitionColumn) implements OperatedStore {
  private static final Map<SqlProduct, SqlDatabaseServer> SERVERS = new HashMap<>();
  private static final AtomicInteger NUMBER = new AtomicInteger();
  private static PostgresServer postgres;

  static synchronized JdbcStore of(SqlProduct product) throws SQLException {
    SqlDatabaseServer server = SERVERS.computeIfAbsent(product, SqlDatabaseServer::start);
    String name = "test_" + NUMBER.incrementAndGet();
    server.createDatabase(name);
    String login =
        switch (product) {
          case MYSQL -> "?user=%s&password=%s";
          case MARIADB -> "&user=%s&password=%s";
          case H2 -> ";user=%s;password=%s";
          case SQLITE -> "";
        };
    return new JdbcStore(
        server.jdbcUrl(name) + login.formatted(SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD),
        "partition_number");
  }

  static synchronized JdbcStore postgres() throws SQLException {
    postgres = postgres == null ? PostgresServer.builder().start(WorkFolder.create()) : postgres;
    String name = "test_" + NUMBER.incrementAndGet();
    postgres.createDatabase(name);
    return new JdbcStore(
        "postgres://%s:%s@%s:%d/%s"
            .formatted(
                postgres.user(), postgres.password(), postgres.host(), postgres.port(), name),
        "partition");
  }

  Connection connect() throws SQLException {
    StoreUrl parsed = StoreUrl.parse(url, null, null);
    return DriverManager.getConnection(parsed.url(), parsed.user(), parsed.password());
  }

  void run(String sql, Object... parameters) throws SQLException {
    try (Connection connection = connect()) {
      Queries.run(connection, sql, parameters);
    }
  }

  @Override
  public void write(List<OutboxEvent> events) throws SQLException {
    try (Connection connection = connect()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder().mode(OutboxMode.RETAINED).build().appendAll(connection, events);
      connection.commit();
    }
  }

  @Override
  public boolean addDeadLetter(String consumer, String topic, long offset) throws SQLException {
    run(
        "INSERT INTO inbox_parked (consumer, topic, %s, record_offset, reason, attempts) VALUES (?, ?, 0, ?, 'unreadable', 0)"
            .formatted(partitionColumn),
        consumer,
        topic,
        offset);
    return true;
  }

  @Override
  public void close() {}
}
