package org.outboxconnect.test.containers;

import static java.util.Objects.requireNonNull;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.opentest4j.TestAbortedException;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.ds.PGSimpleDataSource;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.lifecycle.Startable;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.postgresql.PostgreSQLContainer;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.TestcontainersConfiguration;

/**
 * Runs PostgreSQL, Kafka and Kafka Connect with a CDC relay in containers, for tests. After {@link
 * #start()}, an event that is committed to table {@code outbox} arrives in topic {@code <aggregate
 * type>.events}.
 *
 * <p>{@link #postgres()} and {@link #kafka()} are Testcontainers' own classes, so Spring Boot's
 * {@code @ServiceConnection} accepts them. Needs {@code testcontainers-postgresql} and {@code
 * testcontainers-kafka} 2.x on the class path.
 */
public final class OutboxContainers implements Startable {

  private static final String POSTGRES_IMAGE = "postgres:19";
  private static final String KAFKA_IMAGE = "apache/kafka:4.4.0";
  private static final String RELAY_ROLE = "outbox_connector";

  private final Network network = Network.newNetwork();
  private final PostgreSQLContainer postgres;
  private final KafkaContainer kafka;
  private final ConnectContainer connect;
  private final Map<String, String> connectorSettings = new LinkedHashMap<>();
  private String schema = "public";
  private boolean installsSchema = true;
  private boolean relayStarted;

  /**
   * Uses the images {@code postgres:19} and {@code apache/kafka:4.4.0}. Override them with {@code
   * outbox.postgres.image} and {@code outbox.kafka.image} in {@code testcontainers.properties}, or
   * with the variables {@code TESTCONTAINERS_OUTBOX_POSTGRES_IMAGE} and {@code
   * TESTCONTAINERS_OUTBOX_KAFKA_IMAGE}.
   */
  public OutboxContainers() {
    this(
        configured("outbox.postgres.image", POSTGRES_IMAGE),
        configured("outbox.kafka.image", KAFKA_IMAGE));
  }

  /**
   * Uses the given images, which must have the same layout as the images {@code postgres} and
   * {@code apache/kafka}. The Kafka image also runs the Connect worker.
   */
  public OutboxContainers(String postgresImage, String kafkaImage) {
    DockerImageName kafkaName =
        DockerImageName.parse(kafkaImage).asCompatibleSubstituteFor("apache/kafka");
    postgres =
        new Postgres(DockerImageName.parse(postgresImage).asCompatibleSubstituteFor("postgres"))
            .withCommand("postgres", "-c", "fsync=off", "-c", "wal_level=logical")
            .withNetwork(network)
            .withNetworkAliases("postgres");
    kafka =
        new Kafka(kafkaName)
            .withListener("kafka:19092")
            .withNetwork(network)
            .withStartupTimeout(ConnectContainer.TIMEOUT);
    connect = new ConnectContainer(kafkaName, "kafka:19092").withNetwork(network);
  }

  private static String configured(String key, String defaultImage) {
    return TestcontainersConfiguration.getInstance().getEnvVarOrProperty(key, defaultImage);
  }

  /**
   * Overrides one setting of the connector, whose configuration is based on the file {@code
   * outbox-cdc.json}. Call this method before the relay starts.
   */
  public synchronized OutboxContainers withConnectorSetting(String key, String value) {
    if (relayStarted) {
      throw new IllegalStateException(
          "Cannot set [%s]: the relay is running. [Hint: set it before start()]".formatted(key));
    }
    connectorSettings.put(requireNonNull(key, "key"), requireNonNull(value, "value"));
    return this;
  }

  /**
   * Makes {@link #start()} leave the database empty, and not start the relay. Use this if the
   * application runs the migrations with Flyway, which expects an empty schema on its first run.
   * Call {@link #startRelay()} once the application has run the outbox migrations.
   */
  public synchronized OutboxContainers withEmptyDatabase() {
    installsSchema = false;
    return this;
  }

  /**
   * Installs the outbox and the inbox in the schema {@code outbox_connect} instead of {@code
   * public}, which stays empty for the application's Flyway. The Spring Boot starter finds the
   * outbox and the inbox in {@code outbox_connect}.
   */
  public synchronized OutboxContainers withOwnSchema() {
    schema = Installations.OWN_SCHEMA;
    return this;
  }

  /** The database. Its user is a superuser. */
  public PostgreSQLContainer postgres() {
    return postgres;
  }

  /** The broker. */
  public KafkaContainer kafka() {
    return kafka;
  }

  /** The Connect worker, with its REST API on port 8083. The connector is named {@code outbox}. */
  public GenericContainer<?> connect() {
    return connect;
  }

  /** An unpooled data source for the running database. */
  public DataSource dataSource() {
    PGSimpleDataSource dataSource = new PGSimpleDataSource();
    dataSource.setUrl(postgres.getJdbcUrl());
    dataSource.setUser(postgres.getUsername());
    dataSource.setPassword(postgres.getPassword());
    return dataSource;
  }

  /**
   * Starts the containers, runs the outbox and inbox migrations, and starts the relay.
   *
   * @throws TestAbortedException if no container engine is available, so that JUnit skips the test
   */
  @Override
  public synchronized void start() {
    if (!hasEngine()) {
      String message =
          "Skipped: OutboxContainers found no container engine. [Hint: start Docker, or set"
              + " DOCKER_HOST]";
      // Log the reason too, because Maven does not print it for a skipped test.
      System.getLogger(OutboxContainers.class.getName()).log(System.Logger.Level.WARNING, message);
      throw new TestAbortedException(message);
    }
    try {
      Startables.deepStart(postgres, kafka).join();
      connect.start();
      if (installsSchema) {
        startRelay();
      }
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  /**
   * Creates the roles, the publication and the slot, and waits until the connector reads the slot.
   * Events that were committed earlier are published too. Does nothing if the relay has started.
   */
  public synchronized void startRelay() {
    if (relayStarted) {
      return;
    }
    String password = UUID.randomUUID().toString();
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("database.hostname", "postgres");
    settings.put("database.port", PostgreSQLContainer.POSTGRESQL_PORT.toString());
    settings.put("database.dbname", postgres.getDatabaseName());
    settings.put("database.user", RELAY_ROLE);
    settings.put("database.password", password);
    settings.putAll(connectorSettings);
    try (Connection connection = dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      SchemaScripts.ADMIN.apply(connection);
      statement.execute(
          ("DROP ROLE IF EXISTS %1$s;"
                  + " CREATE ROLE %1$s LOGIN REPLICATION PASSWORD '%2$s' IN ROLE outbox_relay")
              .formatted(RELAY_ROLE, password));
      new Connector(connect, connection).start(settings);
    } catch (SQLException e) {
      throw new IllegalStateException("Cannot start the relay: " + e.getMessage(), e);
    }
    relayStarted = true;
  }

  /** Removes the containers and their network. */
  @Override
  public synchronized void stop() {
    connect.stop();
    kafka.stop();
    postgres.stop();
    network.close();
    relayStarted = false;
  }

  /**
   * Whether a container engine, such as Docker, is available. Spring Boot asks each
   * {@code @ServiceConnection} container for its image name even if the test was skipped, and
   * Testcontainers needs an engine to answer. The Kafka and PostgreSQL containers below therefore
   * call this method first, and return their default image name if there is no engine.
   */
  private static boolean hasEngine() {
    return DockerClientFactory.instance().isDockerAvailable();
  }

  private static final class Kafka extends KafkaContainer {

    Kafka(DockerImageName image) {
      super(image);
    }

    @Override
    public String getDockerImageName() {
      return hasEngine() ? super.getDockerImageName() : KAFKA_IMAGE;
    }
  }

  /**
   * A PostgreSQL container that runs the migrations as part of its own start. Spring Boot may start
   * this container directly, before the other two containers. Running the migrations here ensures
   * that the tables exist in that case too.
   */
  private final class Postgres extends PostgreSQLContainer {

    Postgres(DockerImageName image) {
      super(image);
    }

    @Override
    public String getDockerImageName() {
      return hasEngine() ? super.getDockerImageName() : POSTGRES_IMAGE;
    }

    @Override
    protected void containerIsStarted(InspectContainerResponse info) {
      if (installsSchema) {
        try {
          SchemaMigrator.migrate(dataSource(), SchemaScripts.OUTBOX, schema);
          SchemaMigrator.migrate(dataSource(), SchemaScripts.INBOX, schema);
        } catch (SQLException e) {
          throw new IllegalStateException("Cannot run the migrations: " + e.getMessage(), e);
        }
      }
      super.containerIsStarted(info);
    }
  }
}
