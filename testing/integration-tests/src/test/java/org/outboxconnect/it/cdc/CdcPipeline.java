package org.outboxconnect.it.cdc;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * The pipeline of one test class, for a static field with {@code @RegisterExtension}: servers,
 * schema, roles and the packaged files, up to the moment before the connector is created.
 */
public final class CdcPipeline implements BeforeAllCallback, AfterAllCallback, TestWatcher {

  /** Name of the packaged connector. */
  public static final String CONNECTOR = "outbox";

  /** Name of the connector that relays nothing. */
  public static final String IDLE = "idle";

  /** For what should take seconds. */
  public static final Duration GENEROUS = Duration.ofSeconds(90);

  /** Login of the connector. */
  public static final String RELAY = "outbox_connector";

  /** Login of the service that writes. */
  public static final String SERVICE = "order_service";

  /** The key that says what the relay does with an event that it cannot send. */
  public static final String POLICY = "transforms.guard.on.violation";

  static final String DATABASE = "shop";
  static final String PASSWORD = "secret";

  /** The schema of the shop's own tables, and by default also of the installation. */
  private static final String SALES = "sales";

  private static final int POSTGRES = Integer.getInteger("cdc.postgres", 19);

  private final EmbeddedStackBuilder builder;
  private final boolean shares;
  private final int postgres;
  private final OutboxWriter writer = OutboxWriter.builder().build();
  private final AdminSession watcher = new AdminSession(this);
  private String home = System.getProperty("cdc.schema", SALES);
  private SharedStack shared;
  private EmbeddedStack stack;

  /** One worker with the packaged worker properties, on the {@link SharedStack}. */
  public CdcPipeline() {
    this(POSTGRES);
  }

  /** The same with this major version of PostgreSQL. */
  public CdcPipeline(int postgres) {
    this.postgres = postgres;
    this.builder = defaults();
    this.shares = true;
  }

  /** The packaged worker properties and what the test changes, on a stack of its own. */
  public CdcPipeline(UnaryOperator<EmbeddedStackBuilder> settings) {
    this.postgres = POSTGRES;
    this.builder = settings.apply(defaults());
    this.shares = false;
  }

  /**
   * Installs in outbox_connect, as {@code -Dcdc.schema=outbox_connect} does everywhere. The relay
   * has to find it without a search path.
   */
  public CdcPipeline inOwnSchema() {
    home = "outbox_connect";
    return this;
  }

  /** A table's name with its schema, as outbox_status has it. */
  public String qualified(String table) {
    return (table.equals("outbox") ? home : SALES) + "." + table;
  }

  /** A worker with the packaged archive and properties. */
  public static EmbeddedStackBuilder defaults() {
    return EmbeddedStack.builder()
        .postgres(POSTGRES)
        .pluginArchive(archive())
        .workerProperties(workerLines())
        .environment("OUTBOX_DB_NAME", DATABASE)
        .environment("OUTBOX_DB_USER", RELAY)
        .secret("db-password", PASSWORD)
        .progress(line -> System.out.println("[stack] " + line));
  }

  @Override
  public void beforeAll(ExtensionContext context) throws SQLException {
    builder.keepLogsOfFailedStart(keptLogs(context));
    shared = shares ? SharedStack.acquire(builder, postgres) : null;
    stack = shares ? shared.stack() : builder.start();
    installSchema();
  }

  @Override
  public void testFailed(ExtensionContext context, Throwable cause) {
    shared = null; // its state is unknown, so no other class gets it
    if (stack != null) {
      stack.copyLogsTo(keptLogs(context));
      System.out.println("[stack] Logs of the stack: " + keptLogs(context).toAbsolutePath());
    }
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    watcher.close();
    context.getExecutionException().ifPresent(cause -> testFailed(context, cause));
    if (shared != null) {
      shared.release();
    } else if (stack != null) {
      stack.close();
    }
  }

  private static Path keptLogs(ExtensionContext context) {
    String method = context.getTestMethod().map(test -> "." + test.getName()).orElse("");
    return Path.of("target", "stack-logs", context.getRequiredTestClass().getSimpleName() + method);
  }

  private void installSchema() throws SQLException {
    stack().postgres().createDatabase(DATABASE);
    run(
        "CREATE SCHEMA " + SALES,
        "CREATE SCHEMA IF NOT EXISTS " + home,
        "ALTER DATABASE %s SET search_path = %s"
            .formatted(DATABASE, home.equals("public") ? SALES + ", public" : SALES));
    try (Connection superuser = superuser();
        Statement statement = superuser.createStatement()) {
      statement.execute("SET search_path = " + home);
      SchemaScripts.OUTBOX.apply(superuser);
      SchemaScripts.INBOX.apply(superuser);
      SchemaScripts.ADMIN.apply(superuser);
      statement.execute(
          "CREATE ROLE %s LOGIN PASSWORD '%s' IN ROLE outbox_writer".formatted(SERVICE, PASSWORD));
      statement.execute(
          "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s' IN ROLE outbox_relay"
              .formatted(RELAY, PASSWORD));
      statement.execute("GRANT USAGE ON SCHEMA %s TO %s".formatted(SALES, SERVICE));
      for (String role :
          home.equals(SALES) ? List.<String>of() : List.of("CURRENT_USER", SERVICE)) {
        statement.execute(
            "ALTER ROLE %s IN DATABASE %s SET search_path = %s, %s"
                .formatted(role, DATABASE, SALES, home));
      }
    }
  }

  /** The servers. */
  public EmbeddedStack stack() {
    return stack;
  }

  /** The REST API of the workers. */
  public ConnectRest rest() {
    return stack().connect().rest();
  }

  /**
   * POSTs the packaged file as it is, but for the folder of the secrets, and waits until it runs.
   */
  public void createConnector() {
    create(packagedConnector());
  }

  /**
   * Runs a second connector that relays nothing, so that whoever has its task is the busier worker
   * and the next task goes to another one. It may have been stopped before.
   */
  public void runIdleConnector() {
    rest().put(idleConnector());
    rest().resume(IDLE);
    rest().awaitRunning(IDLE);
  }

  /** A connector beside the other one that relays nothing. */
  ConnectorFile idleConnector() {
    return debeziumConnector()
        .without("heartbeat.action.query")
        .named(IDLE)
        .with("topic.prefix", IDLE)
        .with("slot.name", IDLE)
        .with("table.include.list", home + ".inbox");
  }

  /** Creates a connector and waits until it runs. */
  public void create(ConnectorFile connector) {
    rest().create(connector);
    rest().awaitRunning(connector.name());
  }

  /**
   * Gives the connector another configuration, or makes it, and lets it run; returns when the new
   * one runs or has failed, not while the old one still does.
   */
  public ConnectorStatus reconfigure(ConnectorFile connector) {
    if (!rest().get("/connectors").isEmpty()) {
      stopConnector();
    }
    rest().put(connector);
    rest().resume(connector.name());
    Wait.require(
        "the connector to run or fail",
        GENEROUS,
        () -> {
          ConnectorStatus status = rest().status(connector.name());
          return status.running() || status.failed();
        });
    return rest().status(connector.name());
  }

  /** Waits until every task has failed, and returns why. The standby fails after its takeover. */
  public String awaitFailure() {
    Wait.require(
        "every task to fail", GENEROUS, () -> rest().status(CONNECTOR).allTasksAre("FAILED"));
    return rest().status(CONNECTOR).traces();
  }

  /** Waits until the row of the default outbox in outbox_status meets an SQL condition. */
  public void awaitStatus(String condition) {
    String query =
        "SELECT 1 FROM outbox_status WHERE outbox_table = '%s' AND ".formatted(qualified("outbox"));
    Wait.require(condition, GENEROUS, () -> !watch(query + condition).isEmpty());
  }

  /** Stops a connector and waits for the end of its tasks, which deleting it does not. */
  void stopTasks(String connector) {
    rest().stop(connector);
    Wait.require(
        "the end of the connector",
        GENEROUS,
        () -> {
          ConnectorStatus status = rest().status(connector);
          return status.state().equals("STOPPED") && status.tasks().isEmpty();
        });
  }

  /** Returns when nobody reads the slot any more. */
  public void stopConnector() {
    stopTasks(CONNECTOR);
    Wait.require(
        "the end of its walsender",
        GENEROUS,
        () ->
            texts("SELECT 1 FROM pg_replication_slots WHERE active AND slot_type = 'logical'")
                .isEmpty());
  }

  /** Deletes the connector with its offsets and the slot; the table is empty. */
  public void removeRelay() throws SQLException {
    if (!rest().get("/connectors").isEmpty()) {
      stopConnector();
      rest().deleteOffsets(CONNECTOR);
      rest().delete(CONNECTOR);
    }
    run(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
        "SET outbox.marking = on", // allows the removal of pending rows
        "TRUNCATE outbox, outbox_slots, outbox_unsettled, outbox_runs, outbox_run_rows",
        "TRUNCATE outbox_held, outbox_held_slots, outbox_quarantined, outbox_relay_topics",
        "UPDATE outbox_registry SET publish_errors = 0, publish_error = NULL",
        "SELECT outbox_set_relay('unknown'), outbox_clear_gap()");
  }

  /** Runs the scripts of schema/admin, so that later events come through the slot. */
  public void createSlot() throws SQLException {
    try (Connection superuser = superuser()) {
      SchemaScripts.ADMIN.apply(superuser);
    }
  }

  /** Waits until a query returns a row. */
  public void awaitRow(String query) {
    Wait.require(query, GENEROUS, () -> !watch(query).isEmpty());
  }

  /** Waits until the relay has deleted all rows of an outbox. */
  public void awaitEmpty(String table) {
    awaitRow("SELECT 1 WHERE NOT EXISTS (SELECT FROM %s)".formatted(table));
  }

  /** Waits until the relay has deleted or marked all rows of the default outbox. */
  public void awaitSettled() {
    awaitRow("SELECT 1 WHERE NOT EXISTS (SELECT FROM outbox WHERE published_at IS NULL)");
  }

  /** Waits until the connector's stream has caught up with the WAL. */
  public void awaitStreaming() {
    awaitStreaming(1);
  }

  /** The same for this number of slots. */
  void awaitStreaming(int slots) {
    awaitRow(
        "SELECT 1 FROM pg_stat_replication JOIN pg_replication_slots ON active_pid = pid WHERE slot_type = 'logical' AND state = 'streaming' HAVING count(*) >= "
            + slots);
  }

  /** The possible gap that outbox_status shows for the default outbox; empty if there is none. */
  public String possibleGap() throws SQLException {
    return texts(
            "SELECT concat(possible_gap) FROM outbox_status WHERE outbox_table = '%s'"
                .formatted(qualified("outbox")))
        .get(0);
  }

  /** The packaged file with the folder of the secrets. */
  public ConnectorFile packagedConnector() {
    return packagedConnector("outbox-cdc.json");
  }

  /**
   * The one-table preset for Debezium's own class, on the default outbox. That class checks nothing
   * and settles no rows, so it suits only the tests of SMTs and messages.
   */
  public ConnectorFile debeziumConnector() {
    return packagedConnector("outbox-one-table-debezium.json")
        .with("table.include.list", home + "\\.outbox");
  }

  /** The packaged file with a short retry backoff, for tests that break its connection. */
  public ConnectorFile quickConnector() {
    return packagedConnector()
        .with("retriable.restart.connector.wait.ms", "2000")
        .with("slot.retry.delay.ms", "2000");
  }

  /** Makes a connector confirm its position twice a second, for tests that wait for the slot. */
  static ConnectorFile confirmingOften(ConnectorFile connector) {
    return connector.with("heartbeat.interval.ms", "500").with("status.update.interval.ms", "500");
  }

  /** Leaves a connector without a standby, for tests of what its only task does. */
  public static ConnectorFile withOneTask(ConnectorFile connector) {
    return connector.with("tasks.max", "1");
  }

  /** Makes a connector fail at an event that it cannot send, instead of parking it. */
  public static ConnectorFile failing(ConnectorFile connector) {
    return connector.with(POLICY, "fail");
  }

  /** Another packaged file with the folder of the secrets. */
  public ConnectorFile packagedConnector(String file) {
    return ConnectorFile.read(root().resolve("connector-configs").resolve(file))
        .onOneBroker()
        .secretsFolder(stack().secretsFolder());
  }

  /** Connects the superuser to the database of the shop, in autocommit. */
  public Connection superuser() throws SQLException {
    return superuser(stack().postgres());
  }

  /** The same on a copy of the server. */
  public Connection superuser(PostgresServer server) throws SQLException {
    return server.dataSource(DATABASE).getConnection();
  }

  /** Runs statements as superuser, each in a transaction of its own. */
  public void run(String... statements) throws SQLException {
    try (Connection superuser = superuser();
        Statement statement = superuser.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** The first column of each row. */
  public List<String> texts(String query) throws SQLException {
    return texts(stack().postgres(), query);
  }

  /** The same on a copy of the server. */
  public List<String> texts(PostgresServer server, String query) throws SQLException {
    try (Connection superuser = superuser(server);
        Statement statement = superuser.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  /** Like {@link #texts(String)}, for polls: its session stays open until the class ends. */
  public List<String> watch(String query) throws SQLException {
    return watcher.texts(query);
  }

  /** Opens a connection of a service that may call the write functions only; auto-commit is off. */
  public Connection service() throws SQLException {
    return service(stack().postgres());
  }

  /** The same on a copy of the server. */
  public Connection service(PostgresServer server) throws SQLException {
    Connection connection =
        DriverManager.getConnection(server.jdbcUrl(DATABASE), SERVICE, PASSWORD);
    connection.setAutoCommit(false);
    return connection;
  }

  /** Writes the events in one transaction. */
  public void write(List<OutboxEvent> events) throws SQLException {
    try (Connection service = service()) {
      writer.appendAll(service, events);
      service.commit();
    }
  }

  OutboxWriter writer() {
    return writer;
  }

  /** An embedded relay with the connector's login, which needs outbox_poller for it. */
  public OutboxRelay.Builder embeddedRelay() {
    return OutboxRelay.builder()
        .url(stack().postgres().jdbcUrl(DATABASE), RELAY, PASSWORD)
        .kafka(Map.of("bootstrap.servers", stack().broker().bootstrapServers()));
  }

  /** Reads a topic from its start. */
  public TopicReader reader(String topic) {
    return new TopicReader(stack().broker().bootstrapServers(), topic);
  }

  static Path archive() {
    String version = System.getProperty("outbox.version");
    return root().resolve("connect-plugin/target/outbox-connect-%s.zip".formatted(version));
  }

  static Path workerLines() {
    return root().resolve("connector-configs/worker.properties");
  }

  /** Root of the repository. */
  public static Path root() {
    return Path.of(System.getProperty("outbox.root"));
  }
}
