package org.outboxconnect.connect;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** A database with an outbox for one test. Most share a server, which ends with the JVM. */
final class PollingDatabase implements AutoCloseable {

  private static final AtomicInteger NUMBER = new AtomicInteger();

  /** Loaded with the first test that needs it. */
  private static final class Holder {
    static final PostgresServer SERVER =
        PostgresServer.builder()
            .setting("max_prepared_transactions", "10")
            .start(WorkFolder.create());
  }

  private final String name = "polling_" + NUMBER.incrementAndGet();
  private final PostgresServer server;
  private Connection admin;

  PollingDatabase() throws SQLException {
    this(Holder.SERVER);
  }

  PollingDatabase(PostgresServer server) throws SQLException {
    this.server = server;
    server.createDatabase(name, "migrated", SchemaScripts.OUTBOX::apply);
    admin = connect();
  }

  PostgresServer server() {
    return server;
  }

  /** After the server was away. */
  PollingDatabase reconnected() throws SQLException {
    admin = connect();
    return this;
  }

  /** A new connection of the superuser, in autocommit. */
  Connection connect() throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl(name), server.user(), server.password());
  }

  /** What the connector needs to get here, and to be quick. */
  Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("database.hostname", "127.0.0.1");
    settings.put("database.port", Integer.toString(server.port()));
    settings.put("database.dbname", name);
    settings.put("database.user", server.user());
    settings.put("database.password", server.password());
    settings.put("poll.interval.ms", "1");
    settings.put("poll.max.interval.ms", "20");
    return settings;
  }

  /** Writes an event and returns its id. */
  static String write(Connection connection, String aggregateId, String payload)
      throws SQLException {
    String position =
        texts(
                connection,
                "SELECT (outbox_append('{NULL}'::uuid[], '{Order}', '{%s}', '{Happened}', ARRAY['%s'], '{NULL}'))[1]"
                    .formatted(aggregateId, payload))
            .get(0);
    return texts(connection, "SELECT id FROM outbox WHERE position = " + position).get(0);
  }

  String write(String aggregateId, String payload) throws SQLException {
    return write(admin, aggregateId, payload);
  }

  /** Writes events 1 to {@code count}, each of an aggregate of its own. */
  void fill(String table, int count) throws SQLException {
    run(
        "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload) SELECT gen_random_uuid(), 'Order', 'a' || n, 'Made', to_jsonb(n) FROM generate_series(1, %d) AS n"
            .formatted(table, count));
  }

  void run(String... statements) throws SQLException {
    run(admin, statements);
  }

  static void run(Connection connection, String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  List<String> texts(String query) throws SQLException {
    return texts(admin, query);
  }

  /** The first column of each row. */
  static List<String> texts(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  /** Payloads of events that aren't marked as published. */
  List<String> unpublished() throws SQLException {
    return texts("SELECT payload FROM outbox WHERE published_at IS NULL ORDER BY position");
  }

  @Override
  public void close() throws SQLException {
    admin.close();
    try (Connection postgres = server.connect()) {
      run(postgres, "DROP DATABASE " + name + " WITH (FORCE)");
    }
  }
}
