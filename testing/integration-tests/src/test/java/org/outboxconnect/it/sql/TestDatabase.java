package org.outboxconnect.it.sql;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * A new database with a pool. The servers and the broker start on first use, and end with the JVM.
 */
final class TestDatabase implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(90);

  private static final Map<SqlProduct, SqlDatabaseServer> SERVERS = new HashMap<>();
  private static final AtomicInteger NUMBER = new AtomicInteger();
  private static KafkaBroker broker;

  final SqlDatabaseServer server;
  final String name;
  final HikariDataSource pool = new HikariDataSource();
  final StoreAdmin admin;

  TestDatabase(SqlProduct product) {
    this(server(product));
  }

  TestDatabase(SqlDatabaseServer server) {
    this(server, "test_" + NUMBER.incrementAndGet());
  }

  TestDatabase(SqlDatabaseServer server, String name) {
    this.name = name;
    this.server = server;
    try {
      server.createDatabase(name);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
    pool.setJdbcUrl(url());
    pool.setUsername(SqlDatabaseServer.USER);
    pool.setPassword(SqlDatabaseServer.PASSWORD);
    pool.setMinimumIdle(0);
    admin =
        StoreAdmin.of(
            new StoreUrl(url(), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD), PATIENCE);
  }

  private static synchronized SqlDatabaseServer server(SqlProduct product) {
    return SERVERS.computeIfAbsent(product, SqlDatabaseServer::start);
  }

  static synchronized KafkaBroker broker() {
    if (broker == null) {
      broker = KafkaBroker.start(WorkFolder.create());
    }
    return broker;
  }

  /** With the outbox, the inbox, and a table {@code effect} that keeps duplicates. */
  TestDatabase installed() {
    try {
      SqlMigrator.migrateOutbox(pool, "outbox");
      SqlMigrator.migrateInbox(pool, null);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
    run("CREATE TABLE effect (seq BIGINT, what VARCHAR(100))");
    return this;
  }

  String url() {
    return server.jdbcUrl(name);
  }

  /** Outside the pool, with further parameters of the MySQL drivers, and with auto-commit off. */
  Connection begin(String parameters) throws SQLException {
    Connection connection =
        DriverManager.getConnection(
            url() + parameters, SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD);
    connection.setAutoCommit(false);
    return connection;
  }

  void write(OutboxEvent... events) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder().build().appendAll(connection, List.of(events));
      connection.commit();
    }
  }

  OutboxRelay.Builder relay() {
    return OutboxRelay.builder()
        .dataSource(pool)
        .kafka(Map.of("bootstrap.servers", broker().bootstrapServers()));
  }

  void run(String... statements) {
    try (Connection connection = pool.getConnection()) {
      run(connection, statements);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  static void run(Connection connection, String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** The first column of each row. */
  List<String> texts(String query) {
    try (Connection connection = pool.getConnection()) {
      return Sql.of(connection).orElseThrow().query(query, row -> row.getString(1));
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  /** The index entries that a MySQL or MariaDB server has passed over since its start. */
  long rowsExamined() {
    try (Connection connection = pool.getConnection()) {
      return Sql.of(connection)
          .orElseThrow()
          .query("SHOW GLOBAL STATUS LIKE 'Handler_read_next'", row -> row.getLong(2))
          .get(0);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  /** Makes it an outbox as version 2 has it. */
  void removeLanes() {
    run(
        "DROP INDEX outbox_lane" + (server.product() == SqlProduct.SQLITE ? "" : " ON outbox"),
        "ALTER TABLE outbox DROP COLUMN lane",
        "ALTER TABLE outbox DROP COLUMN held",
        "UPDATE outbox_schema_version SET version = 2 WHERE kind = 'outbox'");
  }

  static void effect(Connection connection, String what) throws SQLException {
    Sql.of(connection)
        .orElseThrow()
        .update("INSERT INTO effect VALUES (?, ?)", System.nanoTime(), what);
  }

  /** In the order in which they were written. */
  List<String> effects() {
    return texts("SELECT what FROM effect ORDER BY seq");
  }

  @Override
  public void close() {
    admin.close();
    pool.close();
  }
}
