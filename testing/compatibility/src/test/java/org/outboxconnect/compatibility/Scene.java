package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;
import org.sqlite.SQLiteDataSource;

/**
 * One installation, on which a {@link Situation} is staged. No relay runs: SQL, a replication
 * connection and {@link MockConnect} stand in for it.
 */
final class Scene {

  private static final Release RELEASE = Release.LATEST;
  private static final String DATABASE = "shop";

  /** The version of what is installed. */
  enum Schema {
    RELEASED,
    /** The full installation is current, and the presets and other setups are released. */
    CURRENT,
    /** Nothing is from a release. */
    ONLY_CURRENT
  }

  final MockConnect connect = new MockConnect();

  private final PostgresServer server;
  private final Path folder;
  private final Schema schema;
  private final List<Connection> sessions = new ArrayList<>();
  private final Map<String, String> formerSettings = new HashMap<>();
  private boolean usesConnect = true;
  private Database database;
  private String sqliteUrl;
  private Connection reader;
  private PGReplicationStream stream;

  Scene(PostgresServer server, Path folder, Schema schema) throws IOException {
    this.schema = schema;
    this.server = server;
    this.folder = folder;
  }

  /** Installs an outbox and an inbox on PostgreSQL, with a connector that is up to date. */
  void installCdc() throws Exception {
    server.createDatabase(DATABASE, schema.name().toLowerCase(Locale.ROOT), this::installSchema);
    database = new Database(server.dataSource(DATABASE));
    run(script("admin/2_publication.sql"), script("admin/3_slot.sql"));
    run("SELECT outbox_set_relay('cdc')");
    connect.create(connector("outbox-cdc.json"));
    connectToSlot("outbox");
    beat();
  }

  private void installSchema(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (String file : List.of("install/outbox.sql", "install/inbox.sql", "admin/1_roles.sql")) {
        statement.execute(script(file));
      }
    } catch (IOException e) {
      throw new SQLException(e);
    }
  }

  private String script(String file) throws IOException {
    String path = "schema/" + file;
    return Files.readString(schema == Schema.RELEASED ? RELEASE.path(path) : Current.path(path));
  }

  private Path file(String path) {
    return schema == Schema.ONLY_CURRENT ? Current.path(path) : RELEASE.path(path);
  }

  /** Creates the one-table setup, with a running connector. */
  void installOneTable() throws Exception {
    server.createDatabase(DATABASE);
    database = new Database(server.dataSource(DATABASE));
    run(
        Files.readString(file("schema/one-table/outbox.sql")).replace("my_service", "CURRENT_USER"),
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    connect.create(connector("outbox-one-table.json"));
    connectToSlot("outbox");
  }

  /** Installs an outbox on SQLite, with a relay whose lease lasts for ten more minutes. */
  void installSqlite() throws Exception {
    sqliteUrl = "jdbc:sqlite:" + folder.resolve("shop.db");
    SQLiteDataSource source = new SQLiteDataSource();
    source.setUrl(sqliteUrl);
    database = new Database(source);
    Outboxctl.Result result =
        new Outboxctl(
                schema == Schema.ONLY_CURRENT ? Current.outboxctlJar() : RELEASE.outboxctlJar(),
                environment())
            .run("install --yes");
    assertThat(result.exitCode()).as("%s", result).isZero();
    run(
        """
        INSERT INTO outbox_relay (session_id, instance, is_balanced, expires_at)
        VALUES ('00000000-0000-0000-0000-000000000001', 'shop-1', 1, (unixepoch() + 600) * 1000000)
        """,
        "INSERT INTO outbox_bucket (bucket, session_id) SELECT 0, session_id FROM outbox_relay");
  }

  private ConnectorFile connector(String preset) {
    return ConnectorFile.read(file("connector-configs/" + preset))
        .onOneBroker()
        .with("database.hostname", server.host())
        .with("database.port", String.valueOf(server.port()))
        .with("database.dbname", DATABASE)
        .with("database.user", server.user());
  }

  /**
   * Adds another service's one-table setup, with the table invoices, the publication billing, and
   * the slot and the connector second. That connector reads the given publication.
   */
  void addOneTable(String publicationOfConnector) throws Exception {
    run(
        "CREATE TABLE invoices (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, created_at timestamptz, published_at timestamptz)",
        "CREATE PUBLICATION billing FOR TABLE invoices WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    connect.create(
        connector("outbox-one-table.json")
            .named("second")
            .with("topic.prefix", "billing")
            .with("slot.name", "second")
            .with("publication.name", publicationOfConnector));
  }

  void installInbox() throws Exception {
    run(script("install/inbox.sql"));
  }

  /** Keeps the address of Kafka Connect from all tools. */
  void hideConnect() {
    usesConnect = false;
  }

  void run(String... scripts) throws SQLException {
    database.execute(scripts);
  }

  boolean holds(String condition) throws SQLException {
    return database.column("SELECT " + condition).contains("t");
  }

  /** Changes a setting of the server, until the scene is cleared. */
  void set(String name, String value) throws SQLException {
    formerSettings.putIfAbsent(name, database.column("SHOW " + name).get(0));
    server.set(name, value);
  }

  /** Runs SQL in a transaction that stays open. */
  void leaveOpen(String script) throws SQLException {
    Connection session = database.dataSource().getConnection();
    sessions.add(session);
    session.setAutoCommit(false);
    try (Statement statement = session.createStatement()) {
      statement.execute(script);
    }
  }

  void connectToSlot(String slot) throws SQLException {
    Properties login = new Properties();
    login.putAll(Map.of("user", server.user(), "password", server.password()));
    login.putAll(Map.of("replication", "database", "preferQueryMode", "simple"));
    login.put("assumeMinServerVersion", "14");
    reader = DriverManager.getConnection(server.jdbcUrl(DATABASE), login);
    sessions.add(reader);
    stream =
        reader
            .unwrap(PGConnection.class)
            .getReplicationAPI()
            .replicationStream()
            .logical()
            .withSlotName(slot)
            .withSlotOption("proto_version", 1)
            .withSlotOption("publication_names", "outbox")
            .start();
    stream.forceUpdateStatus();
  }

  void disconnectFromSlot() throws SQLException {
    reader.close();
    awaitCondition("NOT EXISTS (SELECT FROM pg_replication_slots WHERE active)");
  }

  /** Writes a heartbeat and confirms all WAL, as a working connector does. */
  void beat() throws SQLException {
    run("SELECT outbox_beat('outbox', clock_timestamp())");
    String end = database.column("SELECT pg_current_wal_flush_lsn()").get(0);
    stream.setFlushedLSN(LogSequenceNumber.valueOf(end));
    stream.forceUpdateStatus();
    awaitCondition(
        "confirmed_flush_lsn >= '%s' FROM pg_replication_slots WHERE slot_name = 'outbox'"
            .formatted(end));
  }

  private void awaitCondition(String condition) {
    await(condition)
        .pollInterval(DiagnosisAgreementIT.POLL)
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> holds(condition));
  }

  /** Points outboxctl at the installation. */
  Map<String, String> environment() {
    return sqliteUrl != null
        ? Map.of("OUTBOXCTL_URL", sqliteUrl)
        : Map.of(
            "PGHOST", server.host(),
            "PGPORT", String.valueOf(server.port()),
            "PGDATABASE", DATABASE,
            "PGUSER", server.user(),
            "PGPASSWORD", server.password(),
            "OUTBOXCTL_CONNECT", usesConnect ? connect.url() : "");
  }

  /** Writes the monitor's configuration file, with the given entries of {@code thresholds}. */
  Path monitorConfiguration(int port, String thresholds) throws IOException {
    String common =
        """
        listen: 127.0.0.1:%d
        poll-interval: 1s
        thresholds: {%s}
        webhooks: [{name: chat, url-file: '%s'}]
        """
            .formatted(port, thresholds, write("webhook", connect.url() + MockConnect.WEBHOOK));
    String watched = "servers: [{name: shop, url: '%s'}]".formatted(sqliteUrl);
    if (sqliteUrl == null) {
      String url = "jdbc:postgresql://%s:%d/%s".formatted(server.host(), server.port(), DATABASE);
      watched =
          "servers: [{name: shop, url: '%s', user: %s, password-file: '%s'}]"
              .formatted(url, server.user(), write("password", server.password()));
    }
    if (sqliteUrl == null && usesConnect) {
      watched +=
          "\nconnect-clusters: [{name: main, urls: ['%s'], connectors: %s}]"
              .formatted(
                  connect.url(), connect.names().stream().map("{name: %s}"::formatted).toList());
    }
    return write("monitor-%d.yaml".formatted(port), common + watched);
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text);
  }

  /** Leaves the server as it was. */
  void clear() throws SQLException {
    connect.close();
    for (Map.Entry<String, String> setting : formerSettings.entrySet()) {
      server.set(setting.getKey(), setting.getValue());
    }
    for (Connection session : sessions) {
      session.close();
    }
    database = new Database(server.dataSource());
    run("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE active");
    awaitCondition("NOT EXISTS (SELECT FROM pg_replication_slots WHERE active)");
    run(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
        "DROP DATABASE IF EXISTS %s WITH (FORCE)".formatted(DATABASE));
  }
}
