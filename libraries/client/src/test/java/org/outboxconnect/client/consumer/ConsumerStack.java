package org.outboxconnect.client.consumer;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.ds.PGSimpleDataSource;

/** A database with an inbox and a broker, one pair for all test classes of the consumer. */
final class ConsumerStack implements BeforeAllCallback, AfterAllCallback {

  private static Servers servers;

  private Connection session;
  private boolean hasOwnSchema;

  /** Uses a second inbox, in outbox_connect. Only the test's own queries have it on their path. */
  ConsumerStack inOwnSchema() {
    hasOwnSchema = true;
    return this;
  }

  InboxConsumer.Builder builder() {
    return hasOwnSchema
        ? InboxConsumer.builder().schema("outbox_connect")
        : InboxConsumer.builder();
  }

  @Override
  public void beforeAll(ExtensionContext context) throws SQLException {
    if (servers == null) {
      servers = new Servers();
    }
    if (hasOwnSchema) {
      SchemaMigrator.migrate(dataSource(), SchemaScripts.INBOX, "outbox_connect");
    }
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) throws SQLException {
    if (session != null) {
      session.close();
    }
  }

  PostgresServer postgres() {
    return servers.postgres;
  }

  KafkaBroker broker() {
    return servers.broker;
  }

  WorkFolder folder() {
    return servers.folder;
  }

  Admin admin() {
    return servers.admin;
  }

  PGSimpleDataSource dataSource() {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(postgres().jdbcUrl());
    source.setUser(postgres().user());
    source.setPassword(postgres().password());
    return source;
  }

  /** A pool whose sessions start with {@code synchronous_commit=off}. */
  DataSource quickDataSource() {
    return servers.pool;
  }

  void execute(String sql) throws SQLException {
    try (Connection connection = dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** First column of all rows, as text. Tests poll with it, so it keeps its session. */
  synchronized List<String> query(String sql) {
    List<String> values = new ArrayList<>();
    try (Statement statement = session().createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  /** A test may have killed the server since the last query. */
  private Connection session() throws SQLException {
    if (session == null || !session.isValid(0)) {
      PGSimpleDataSource source = dataSource();
      source.setCurrentSchema(hasOwnSchema ? "outbox_connect,public" : null);
      session = source.getConnection();
    }
    return session;
  }

  /** They end with the JVM. JUnit's root store would close them after each class. */
  private static final class Servers {

    private final WorkFolder folder = WorkFolder.create();
    private final PostgresServer postgres;
    private final KafkaBroker broker;
    private final Admin admin;
    private final HikariDataSource pool;

    Servers() throws SQLException {
      CompletableFuture<KafkaBroker> starting =
          CompletableFuture.supplyAsync(
              () ->
                  KafkaBroker.builder()
                      // The members of a consumer-protocol group hear of changes this often.
                      .setting("group.consumer.min.heartbeat.interval.ms", "200")
                      .setting("group.consumer.heartbeat.interval.ms", "200")
                      .setting("group.consumer.min.session.timeout.ms", "4000")
                      .setting("group.consumer.session.timeout.ms", "4000")
                      .setting("group.min.session.timeout.ms", "500")
                      .start(folder),
              task -> new Thread(task, "broker").start());
      postgres = PostgresServer.builder().setting("fsync", "on").start(folder);
      try (Connection connection = postgres.connect();
          Statement statement = connection.createStatement()) {
        SchemaScripts.INBOX.apply(connection);
        statement.execute(
            "CREATE TABLE effect (position bigint GENERATED ALWAYS AS IDENTITY, scene text,"
                + " message_id uuid, key text, value text)");
      }
      pool = new HikariDataSource();
      pool.setJdbcUrl(postgres.jdbcUrl());
      pool.setUsername(postgres.user());
      pool.setPassword(postgres.password());
      pool.addDataSourceProperty("options", "-c synchronous_commit=off");
      broker = starting.join();
      admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
    }
  }
}
