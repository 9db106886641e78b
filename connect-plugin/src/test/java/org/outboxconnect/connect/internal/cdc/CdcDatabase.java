package org.outboxconnect.connect.internal.cdc;

import java.sql.Connection;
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
import org.outboxconnect.stack.postgres.PostgresServerBuilder;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** An installed database for one test, on a server that ends with the JVM. */
public final class CdcDatabase implements AutoCloseable {

  private static final Map<String, PostgresServer> SERVERS = new HashMap<>();
  private static final AtomicInteger NUMBER = new AtomicInteger();

  private final String name = "cdc_" + NUMBER.incrementAndGet();
  private final PostgresServer server;
  private Connection admin;

  public CdcDatabase() throws SQLException {
    this(Integer.getInteger("cdc.postgres", 19));
  }

  CdcDatabase(int major) throws SQLException {
    this(Integer.toString(major), PostgresServer.builder().major(major));
  }

  /** On a minor version that is installed on this machine. */
  CdcDatabase(String version) throws SQLException {
    this(version, PostgresServer.builder().installed(version));
  }

  private CdcDatabase(String version, PostgresServerBuilder builder) throws SQLException {
    server = SERVERS.computeIfAbsent(version, absent -> builder.start(WorkFolder.create()));
    server.createDatabase(name, "migrated", CdcDatabase::migrate);
    admin = connect();
    install();
  }

  private static void migrate(Connection template) throws SQLException {
    SchemaScripts.OUTBOX.apply(template);
    SchemaScripts.ROLES.apply(template);
    run(template, "CREATE ROLE relay LOGIN REPLICATION PASSWORD 'secret' IN ROLE outbox_relay");
  }

  PostgresServer server() {
    return server;
  }

  Connection connect() throws SQLException {
    return server.dataSource(name).getConnection();
  }

  /** Starts the server after a test has stopped it. */
  void restart() throws SQLException {
    server.start();
    admin.close();
    admin = connect();
  }

  /** Runs the admin files, after the given SET statements. */
  void install(String... settings) throws SQLException {
    try (Connection connection = connect()) {
      run(connection, settings);
      SchemaScripts.ADMIN.apply(connection);
    }
  }

  /** The settings of outbox-cdc.json that the connector reads, with short intervals. */
  public Map<String, String> settings(String... keysAndValues) {
    Map<String, String> settings = new HashMap<>();
    settings.put("database.hostname", server.host());
    settings.put("database.port", Integer.toString(server.port()));
    settings.put("database.dbname", name);
    settings.put("database.user", "relay");
    settings.put("database.password", "secret");
    settings.put("topic.prefix", name);
    settings.put("transforms", "outbox");
    settings.put("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
    settings.put("heartbeat.interval.ms", "200");
    for (int i = 0; i < keysAndValues.length; i += 2) {
      settings.put(keysAndValues[i], keysAndValues[i + 1]);
    }
    settings.values().removeIf(value -> value == null);
    settings.putIfAbsent("poll.interval.ms", "10");
    return settings;
  }

  /** Like {@link #settings}, but with the default intervals. */
  Map<String, String> defaults(String... keysAndValues) {
    Map<String, String> settings = settings(keysAndValues);
    settings.keySet().removeAll(List.of("heartbeat.interval.ms", "poll.interval.ms"));
    return settings;
  }

  /** Writes the numbers as payloads, in one transaction. */
  void write(String function, int first, int last) throws SQLException {
    write(admin, function, first, last);
  }

  static void write(Connection connection, String function, int first, int last)
      throws SQLException {
    run(
        connection,
        "SELECT %s('order', 'a' || n %% 7, 'Placed', to_jsonb(n)) FROM generate_series(%d, %d) AS n"
            .formatted(function, first, last));
  }

  /** Runs a statement without the trigger that would replay a row whose mark it removes. */
  void runWithoutTriggers(String statement) throws SQLException {
    run("SET session_replication_role = replica", statement, "RESET session_replication_role");
  }

  /** The payloads of the pending rows, in the order of their positions. */
  List<Integer> pending() throws SQLException {
    return texts("SELECT payload FROM outbox WHERE published_at IS NULL ORDER BY position").stream()
        .map(Integer::valueOf)
        .toList();
  }

  public void run(String... statements) throws SQLException {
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
    try (Statement statement = admin.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  boolean has(String query) throws SQLException {
    return !texts(query).isEmpty();
  }

  String status(String column) throws SQLException {
    return texts(
            "SELECT %s FROM outbox_status WHERE outbox_table = 'public.outbox'".formatted(column))
        .get(0);
  }

  /** Waits until the task streams the slot, and Kafka has every event. */
  void awaitStreaming(DrivenCdcTask task) throws Exception {
    task.pollUntil(() ->
        has("SELECT 1 FROM pg_replication_slots WHERE active AND confirmed_flush_lsn IS NOT NULL")
            && !has("SELECT 1 FROM outbox_baselines WHERE baseline IS NULL")
            && pending().isEmpty());
    task.await(0);
  }

  /** Also ends the stream, because the server checks the right only when a connection begins. */
  void revokeReplication(String role) throws SQLException {
    run(
        "ALTER ROLE %s NOREPLICATION".formatted(role),
        "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots");
  }

  /** Also while a connector reads them. */
  void dropSlots() {
    dropSlots("true");
  }

  void dropSlots(String condition) {
    String slots = "FROM pg_replication_slots WHERE " + condition;
    Wait.require(
        "the slots to be dropped",
        DrivenCdcTask.TIMEOUT,
        () -> {
          run(
              "SELECT pg_terminate_backend(active_pid) " + slots,
              "SELECT pg_drop_replication_slot(slot_name) " + slots + " AND NOT active");
          return !has("SELECT 1 " + slots);
        });
  }

  @Override
  public void close() throws SQLException {
    dropSlots();
    admin.close();
    try (Connection postgres = server.connect()) {
      run(postgres, "DROP DATABASE " + name + " WITH (FORCE)");
    }
  }
}
