package org.outboxconnect.operations.internal;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * An empty database for one test, on servers that start on first use and that all tests of the JVM
 * share. Use it in an instance field with {@code @RegisterExtension}. Afterwards it deletes all
 * connectors and slots; topics, offsets and roles stay, so tests use {@link #name} for them.
 */
public final class Installation implements AfterEachCallback {

  public static final Path ROOT = Path.of(System.getProperty("outbox.root", ".."));
  public static final Duration DEADLINE = Duration.ofSeconds(90);

  /** A login role in outbox_relay and outbox_poller, once {@link #installSchema} has run. */
  public static final String RELAY_USER = "test_relay";

  public static final String PASSWORD = "secret";

  private static final AtomicInteger COUNT = new AtomicInteger();
  private static final WorkFolder FOLDER = WorkFolder.create();
  private static PostgresServer postgres;
  private static KafkaBroker broker;
  private static ConnectCluster connect;

  private final String name = "shop" + COUNT.incrementAndGet();
  private String slot = "outbox";

  /** The database is created on first use, so that it can be a migrated copy. */
  private boolean isCreated;

  private static synchronized PostgresServer sharedPostgres() {
    if (postgres == null) {
      postgres = PostgresServer.builder().start(FOLDER);
    }
    return postgres;
  }

  public static synchronized KafkaBroker broker() {
    if (broker == null) {
      broker = KafkaBroker.start(FOLDER);
    }
    return broker;
  }

  public static synchronized ConnectCluster connect() {
    if (connect == null) {
      String archive = "connect-plugin/target/outbox-connect-%s.zip";
      connect =
          ConnectCluster.builder()
              .pluginArchive(ROOT.resolve(archive.formatted(System.getProperty("outbox.version"))))
              .workerProperties(ROOT.resolve("connector-configs/worker.properties"))
              .workerSetting("offset.flush.interval.ms", "500")
              .workerSetting("scheduled.rebalance.max.delay.ms", "0")
              .environment("OUTBOX_DB_HOST", sharedPostgres().host())
              .environment("OUTBOX_DB_PORT", String.valueOf(sharedPostgres().port()))
              .environment("OUTBOX_DB_NAME", "postgres")
              .environment("OUTBOX_DB_USER", sharedPostgres().user())
              .secret("db-password", PASSWORD)
              .start(FOLDER, broker().bootstrapServers());
    }
    return connect;
  }

  @Override
  public void afterEach(ExtensionContext context) throws SQLException {
    if (context.getExecutionException().isPresent()) {
      FOLDER.copyLogsTo(Path.of("target", "stack-logs", context.getRequiredTestMethod().getName()));
    }
    if (connect != null) {
      rest().get("/connectors").forEach(connector -> rest().delete(connector.asText()));
    }
    // Further databases of a test start with its name, an underscore or a letter.
    String own = "'^%s([^0-9]|$)'".formatted(name);
    String slots = " FROM pg_replication_slots WHERE database ~ " + own;
    try (Connection server = sharedPostgres().connect();
        Statement statement = server.createStatement()) {
      // A task that is still starting must not reconnect, or Debezium would recreate the slot.
      // The doctor of a later test must not find this one's databases and replication logins.
      statement.execute(
          """
          DO $$ DECLARE command text; BEGIN
            FOR command IN SELECT format('ALTER DATABASE %%I ALLOW_CONNECTIONS false', datname) FROM pg_database WHERE datname ~ %s
              UNION ALL SELECT format('ALTER ROLE %%I NOLOGIN', rolname) FROM pg_roles WHERE rolreplication AND rolcanlogin AND NOT rolsuper
            LOOP EXECUTE command; END LOOP;
          END $$
          """
              .formatted(own));
      Wait.require(
          "the slots to be dropped",
          DEADLINE,
          () -> {
            statement.execute(
                "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname ~ "
                    + own);
            statement.execute(
                "SELECT pg_drop_replication_slot(slot_name)" + slots + " AND NOT active");
            return !statement.executeQuery("SELECT 1" + slots).next();
          });
    }
  }

  /** Unique in the JVM: the database, the connector, and the aggregate type of {@link #append}. */
  public String name() {
    return name;
  }

  public String topic() {
    return name + ".events";
  }

  public synchronized PostgresServer postgres() {
    if (!isCreated) {
      isCreated = true;
      try {
        sharedPostgres().createDatabase(name);
      } catch (SQLException failure) {
        throw new IllegalStateException(failure);
      }
    }
    return sharedPostgres();
  }

  public ConnectRest rest() {
    return connect().rest();
  }

  /** Its sessions find an installation both in public and in the schema that install chooses. */
  public DataSource dataSource() {
    PGSimpleDataSource source = (PGSimpleDataSource) postgres().dataSource(name);
    source.setCurrentSchema("public,outbox_connect");
    return source;
  }

  public String url(String user, String password) {
    return "postgres://%s:%s@%s:%d/%s"
        .formatted(user, password, postgres().host(), postgres().port(), name);
  }

  /**
   * Runs commands as superuser, with the addresses of all three servers. A new connector stores its
   * password.
   */
  public Ctl ctl() {
    return Ctl.PLAIN
        .storingPassword(true)
        .with("OUTBOXCTL_URL", url(postgres().user(), postgres().password()))
        .with("OUTBOXCTL_CONNECT", () -> connect().worker(0).restUrl())
        .with("OUTBOXCTL_BOOTSTRAP_SERVER", () -> broker().bootstrapServers());
  }

  /** Installs outbox, inbox, roles, and the publication and slot {@code outbox}, by the scripts. */
  public void installSchema() throws SQLException {
    installSchema("outbox");
  }

  /** The same with another name for publication and slot, which {@link #connector} then uses. */
  public void installSchema(String slotName) throws SQLException {
    slot = slotName;
    boolean isCloned = !isCreated;
    if (isCloned) {
      isCreated = true;
      sharedPostgres().createDatabase(name, "migrated", Installation::migrate);
    }
    try (Connection connection = dataSource().getConnection()) {
      if (!isCloned) {
        migrate(connection);
      }
      run("SELECT outbox_create('public', 'outbox', '%1$s', '%1$s')".formatted(slot));
      SchemaScripts.ADMIN.apply(connection);
    }
    createRelayUser();
  }

  private static void migrate(Connection connection) throws SQLException {
    SchemaScripts.OUTBOX.apply(connection);
    SchemaScripts.INBOX.apply(connection);
  }

  /** Creates {@link #RELAY_USER}, once the roles of admin/1_roles.sql exist. */
  public void createRelayUser() throws SQLException {
    if (texts("SELECT 1 FROM pg_roles WHERE rolname = '%s'".formatted(RELAY_USER)).isEmpty()) {
      run(
          "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s' IN ROLE outbox_relay, outbox_poller"
              .formatted(RELAY_USER, PASSWORD));
    }
    run("ALTER ROLE %s LOGIN".formatted(RELAY_USER));
  }

  /** A preset, such as outbox-cdc.json, for this database and with short timers. */
  public ConnectorFile connector(String preset) {
    return connector(ROOT.resolve("connector-configs").resolve(preset));
  }

  /** The same for the preset of 0.8.0 that has Debezium's own class. */
  public ConnectorFile releasedDebezium() {
    return connector(ROOT.resolve("operations/src/test/resources/released-outbox-debezium.json"));
  }

  private ConnectorFile connector(Path preset) {
    ConnectorFile file =
        ConnectorFile.read(preset)
            .onOneBroker()
            .secretsFolder(connect().secretsFolder())
            .named(name)
            .with("database.hostname", postgres().host())
            .with("database.port", String.valueOf(postgres().port()))
            .with("database.dbname", name)
            .with("database.user", RELAY_USER);
    return preset.getFileName().toString().contains("polling")
        ? file
        : file.with("slot.name", slot)
            .with("publication.name", slot)
            .with("heartbeat.interval.ms", "500")
            .with("status.update.interval.ms", "500");
  }

  /** Creates a connector and waits until it runs. */
  public void start(ConnectorFile connector) {
    rest().create(connector);
    rest().awaitRunning(connector.name());
  }

  /** Writes retained events with the payloads {"n": from} to {"n": to}, over some aggregates. */
  public void append(int from, int to, int aggregates) throws SQLException {
    run(
        "SELECT outbox_append('%s', (n %% %d)::text, 'OrderPlaced', jsonb_build_object('n', n)) FROM generate_series(%d, %d) AS n"
            .formatted(name, aggregates, from, to));
  }

  /** Writes transient events of one aggregate, with the payloads from to to, one by one. */
  public void write(int from, int to) throws SQLException {
    run(
        IntStream.rangeClosed(from, to)
            .mapToObj(n -> "SELECT outbox_write('%s', 'a', 'Placed', '%d')".formatted(name, n))
            .toArray(String[]::new));
  }

  /** Waits for this many distinct payloads, and returns all in the order of their first arrival. */
  public List<String> delivered(int count) {
    Supplier<List<String>> values =
        () -> records(topic(), count).stream().map(ConsumerRecord::value).distinct().toList();
    Wait.require(count + " events", DEADLINE, () -> values.get().size() >= count);
    return values.get();
  }

  /** Stops the connector, and waits until it has released its slot and its lock. */
  public void stopConnector() {
    rest().stop(name);
    Wait.require("the stop", DEADLINE, () -> rest().status(name).tasks().isEmpty());
    await(
        "SELECT count(*) = 0 FROM pg_replication_slots WHERE database = current_database() AND active");
    await(
        "SELECT count(*) = 0 FROM pg_locks JOIN pg_database ON oid = database WHERE datname = current_database() AND locktype = 'advisory'");
  }

  /** Runs statements as superuser, each in its own transaction. */
  public void run(String... statements) throws SQLException {
    try (Connection connection = dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** Runs a statement that removes pending rows, as the relay may. */
  public void removeRows(String statement) throws SQLException {
    run("SET outbox.marking = on", statement);
  }

  /** The first column of each row. */
  public List<String> texts(String query) throws SQLException {
    try (Connection connection = dataSource().getConnection()) {
      return texts(connection, query);
    }
  }

  private static List<String> texts(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  /** Waits until a query returns true. It keeps one session, because a new one has cold caches. */
  public void await(String query) {
    try (Connection connection = dataSource().getConnection()) {
      Wait.require(query, DEADLINE, () -> texts(connection, query).contains("t"));
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }

  /** Waits until a topic has at least this many records, and returns all that it has. */
  public List<ConsumerRecord<String, String>> records(String topic, int atLeast) {
    return records(topic, atLeast, new StringDeserializer());
  }

  /** The same with the values in hex. */
  public List<ConsumerRecord<String, String>> hexRecords(String topic, int atLeast) {
    return records(
        topic, atLeast, (name, value) -> value == null ? null : HexFormat.of().formatHex(value));
  }

  private List<ConsumerRecord<String, String>> records(
      String topic, int atLeast, Deserializer<String> values) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            broker().bootstrapServers(),
            "auto.offset.reset",
            "earliest",
            "allow.auto.create.topics",
            false,
            "fetch.max.wait.ms",
            20);
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), values)) {
      Wait.require("topic " + topic, DEADLINE, () -> !consumer.partitionsFor(topic).isEmpty());
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList();
      consumer.assign(partitions);
      Wait.require(
          "%d records in %s".formatted(atLeast, topic),
          DEADLINE,
          () -> {
            while (consumer.endOffsets(partitions).entrySet().stream()
                .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
              consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            }
            return records.size() >= atLeast;
          });
    }
    return records;
  }
}
