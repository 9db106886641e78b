package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.OneTableOutboxSource;
import org.outboxconnect.contract.internal.postgresql.OneTable;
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

  /** On a server that all callers with this key share. */
  CdcDatabase(String key, PostgresServerBuilder builder) throws SQLException {
    server = SERVERS.computeIfAbsent(key, absent -> builder.start(WorkFolder.create()));
    server.createDatabase(name, "migrated", CdcDatabase::migrate);
    admin = connect();
    install();
  }

  private static void migrate(Connection template) throws SQLException {
    SchemaScripts.OUTBOX.apply(template);
    SchemaScripts.ROLES.apply(template);
    run(
        template,
        "CREATE ROLE relay LOGIN REPLICATION PASSWORD 'secret' IN ROLE outbox_relay",
        "CREATE ROLE small_relay LOGIN REPLICATION PASSWORD 'secret'");
  }

  PostgresServer server() {
    return server;
  }

  DataSource dataSource() {
    return server.dataSource(name);
  }

  Connection connect() throws SQLException {
    return dataSource().getConnection();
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

  /** Like {@link #settings}, with the SMTs and the interceptor that parking needs. */
  Map<String, String> parking(String... keysAndValues) {
    Map<String, String> settings = settings(keysAndValues);
    settings.putAll(
        Map.of(
            "producer.override.interceptor.classes", "org.outboxconnect.connect.OutboxInterceptor",
            "transforms", "guard,outbox",
            "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
            "transforms.guard.on.violation", "park",
            "transforms.outbox.table.field.event.key", "aggregate_id",
            "transforms.outbox.route.by.field", "aggregate_type",
            "transforms.outbox.route.topic.replacement", "${routedByValue}.events"));
    return settings;
  }

  /** Adds a one-table setup, whose schema, slot and publication are named {@code small}. */
  void installOneTable() throws IOException, SQLException {
    run("CREATE SCHEMA small");
    runOneTableFile("schema/one-table/outbox.sql");
    runOneTableFile(OneTable.REPAIR);
  }

  void runOneTableFile(String file) throws IOException, SQLException {
    try (Connection owner = connect()) {
      run(
          owner,
          "SET search_path = small; SET outbox.publication_name = 'small'; SET outbox.service_role = 'relay'",
          Files.readString(Path.of(System.getProperty("outbox.root"), file)));
    }
  }

  /** The settings of the one-table connector, whose role has only LOGIN and REPLICATION. */
  Map<String, String> oneTable(String... keysAndValues) {
    Map<String, String> settings = settings(keysAndValues);
    settings.putAll(
        Map.of(
            "connector.class", OneTableOutboxSource.class.getName(),
            "database.user", "small_relay",
            "slot.name", "small",
            "publication.name", "small"));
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

  /** The process IDs of the WAL senders that have caught up for a connector. */
  List<String> senders() throws SQLException {
    return texts(
        "SELECT pid FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid WHERE database = current_database() AND application_name = 'Debezium Streaming' AND state = 'streaming'");
  }

  /** Waits until the task streams the slot, and Kafka has every event. */
  void awaitStreaming(DrivenCdcTask task) throws Exception {
    task.pollUntil(() -> !senders().isEmpty() && pending().isEmpty());
    task.await(0);
  }

  /**
   * Repeats a statement that writes one event, until the stream supplies that event. Even beside a
   * healthy stream, a pass can see a row first.
   */
  SourceRecord awaitStreamed(DrivenCdcTask task, String write) throws Exception {
    task.pollUntil(() -> !senders().isEmpty());
    task.pollUntil(() -> {
      int before = task.events.size();
      run(write);
      task.pollUntil(() -> task.events.size() > before);
      return DrivenCdcTask.isStreamed(task.events.getLast());
    });
    return task.events.getLast();
  }

  /** Writes the payload 0 until the stream supplies it. The task does not keep these events. */
  void requireLiveStream(DrivenCdcTask task) throws Exception {
    int before = task.events.size();
    awaitStreamed(task, "SELECT outbox_write('order', 'live', 'Placed', '0')");
    assertThat(task.payloads.subList(before, task.payloads.size())).containsOnly(0);
    task.events.subList(before, task.events.size()).clear();
    task.payloads.subList(before, task.payloads.size()).clear();
    task.pollUntil(() -> !pending().contains(0));
  }

  /** Ends the connector's connections, and waits until they are gone. */
  void disconnectRelay() throws SQLException {
    run(
        "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = 'relay' AND datname = current_database()");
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
