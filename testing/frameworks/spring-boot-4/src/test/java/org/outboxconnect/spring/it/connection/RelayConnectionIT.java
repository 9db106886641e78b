package org.outboxconnect.spring.it.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.connection.Applications.Farewell;
import org.outboxconnect.spring.it.connection.Applications.Job;
import org.outboxconnect.spring.it.connection.Applications.Plain;
import org.outboxconnect.spring.it.connection.Applications.Refreshing;
import org.outboxconnect.spring.it.connection.Applications.Tenants;
import org.outboxconnect.spring.it.connection.Applications.TwoClusters;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.support.TransactionTemplate;

/** The relay connects as the producer did, and delivers what a direct send would have at exit. */
@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings({"unchecked", "FutureReturnValueIgnored"})
class RelayConnectionIT {
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final String LEFT = "only when a relay runs again";

  private static WorkFolder folder;
  private static SecuredBroker broker;
  private static Admin admin;

  private final String topic = "t" + UUID.randomUUID();

  @BeforeAll
  static void startBroker() throws Exception {
    folder = WorkFolder.create();
    broker = SecuredBroker.start(folder);
    admin = Admin.create(Map.of("bootstrap.servers", broker.plain().bootstrapServers()));
  }

  @AfterAll
  static void stopBroker() {
    admin.close();
    broker.plain().kill();
    folder.close();
  }

  @BeforeEach
  void createTopic() {
    broker.plain().createTopic(topic, 1, Map.of("max.message.bytes", "200000"));
  }

  private Map<String, Object> with(Map<String, Object> database, boolean hasStarter) {
    Map<String, Object> properties = new HashMap<>(database);
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations("(?i)org.springframework.*(repositories|jpa).*"));
    properties.put("spring.kafka.bootstrap-servers", broker.plain().bootstrapServers());
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.put("outbox.kafka.topics", topic);
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.relay.drain-timeout", "2m");
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("outbox.migrations.inbox", false);
    properties.put("test.topic", topic);
    return properties;
  }

  private static String h2Url() {
    return "jdbc:h2:mem:%s;DB_CLOSE_DELAY=-1".formatted(UUID.randomUUID());
  }

  private static Map<String, Object> h2() {
    return Map.of("spring.datasource.url", h2Url());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_follow_the_logins_of_refreshed_beans(boolean hasStarter, CapturedOutput log)
      throws Exception {
    Servers.Database database = Servers.newDatabase();
    JdbcTemplate owner = new JdbcTemplate(database.dataSource());
    String roles =
        "CREATE ROLE %1$s_1 LOGIN PASSWORD 'secret'; ALTER DATABASE %1$s OWNER TO %1$s_1;";
    owner.execute(
        (roles + "CREATE ROLE %1$s_2 LOGIN PASSWORD 'secret' IN ROLE %1$s_1")
            .formatted(database.name()));
    Map<String, Object> properties = with(database.properties(), hasStarter);
    properties.put("outbox.kafka.topics", "%1$s,%1$sx,x%1$s".formatted(topic));
    broker.plain().createTopic("y" + topic, 1);

    sendAcrossRefresh(
        properties,
        database.name(),
        user -> {
          owner.execute("ALTER ROLE %s NOLOGIN".formatted(user));
          owner.queryForList(
              "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ?", user);
        });

    if (hasStarter) {
      assertThat(log.getAll())
          .contains("topic [x%s] does not exist".formatted(topic))
          .contains("did you mean [y%s]?".formatted(topic))
          .doesNotContain("topic [%s] does not exist".formatted(topic));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @RequiredTool("mysqld")
  void should_follow_the_logins_of_refreshed_beans_on_mysql(boolean hasStarter) throws Exception {
    Map<String, Object> properties = with(Servers.newMySqlDatabase(), hasStarter);
    JdbcTemplate owner =
        new JdbcTemplate(
            new DriverManagerDataSource(
                (String) properties.get("spring.datasource.url"),
                SqlDatabaseServer.USER,
                SqlDatabaseServer.PASSWORD));
    String name = owner.queryForObject("SELECT DATABASE()", String.class);
    for (String user : List.of(name + "_1", name + "_2")) {
      owner.execute("CREATE USER %s IDENTIFIED BY 'secret'".formatted(user));
      owner.execute("GRANT ALL ON %s.* TO %s".formatted(name, user));
    }

    sendAcrossRefresh(
        properties,
        name,
        user -> {
          owner.execute("ALTER USER %s ACCOUNT LOCK".formatted(user));
          String sessions = "SELECT id FROM information_schema.processlist WHERE user = ?";
          await()
              .atMost(DEADLINE)
              .ignoreExceptions() // a session can end before it is killed
              .until(() -> {
                List<Long> ids = owner.queryForList(sessions, Long.class, user);
                ids.forEach(id -> owner.execute("KILL " + id));
                return ids.isEmpty();
              });
        });
  }

  private void sendAcrossRefresh(
      Map<String, Object> properties, String name, Consumer<String> revoke) throws Exception {
    properties.put("spring.kafka.bootstrap-servers", broker.address());
    useLogins(name + "_1", "first", "none");
    try (ConfigurableApplicationContext app = Servers.start(Refreshing.class, properties)) {
      send(app, 1, "before the refresh");
      awaitRecords(1);

      useLogins(name + "_2", "second", "gzip");
      revoke.accept(name + "_1");
      String value = "fits only with the new factory's compression".repeat(10_000);
      send(app, 1, value);
      awaitValue(topic, value);
    } finally {
      Refreshing.SCOPE.refresh();
      setKafkaPassword(SecuredBroker.PASSWORD);
    }
  }

  private static void useLogins(String databaseUser, String kafkaPassword, String compression)
      throws Exception {
    Map<String, Object> kafka = setKafkaPassword(kafkaPassword);
    kafka.put("compression.type", compression);
    Refreshing.kafka = kafka;
    Refreshing.user = databaseUser;
    Refreshing.SCOPE.refresh();
  }

  private static Map<String, Object> setKafkaPassword(String password) throws Exception {
    ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion("shop", scram, password)))
        .all()
        .get();
    Map<String, Object> settings = broker.login(password);
    settings.put("bootstrap.servers", broker.address());
    await()
        .atMost(DEADLINE)
        .ignoreExceptions()
        .until(() -> {
          try (Admin client = Admin.create(settings)) {
            return client.describeCluster().clusterId().get() != null;
          }
        });
    return settings;
  }

  @Test
  void should_take_brokers_and_login_from_a_binder_even_before_its_first_send(CapturedOutput log)
      throws Exception {
    Map<String, Object> database = h2();
    sendThroughBinder(with(database, false));
    assertThat(records()).isEqualTo(1);

    Map<String, Object> withoutRelay = with(database, true);
    withoutRelay.put("outbox.relay.enabled", false);
    sendThroughBinder(withoutRelay);
    assertThat(records()).isEqualTo(1);

    Map<String, Object> properties = with(database, true);
    properties.put("spring.cloud.stream.binders.own.type", "kafka");
    addBinder(properties, "spring.cloud.stream.binders.own.environment.");
    properties.put(
        "spring.cloud.stream.kafka.default.producer.configuration.max.request.size", 4_000_000);
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      assertThat(log.getAll()).contains("[binder own] has max.request.size=4000000");
      awaitRecords(2);
      inTransaction(app, () -> app.getBean(StreamBridge.class).send(topic, "value"));
    }
    assertThat(records()).isEqualTo(3);
  }

  private void sendThroughBinder(Map<String, Object> properties) {
    addBinder(properties, "");
    properties.put("spring.cloud.stream.kafka.default.producer.sync", true);
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      inTransaction(app, () -> app.getBean(StreamBridge.class).send(topic, "value"));
    }
  }

  private static void addBinder(Map<String, Object> properties, String environment) {
    String prefix = environment + "spring.cloud.stream.kafka.binder.";
    properties.put("spring.kafka.bootstrap-servers", "");
    properties.put(prefix + "brokers", broker.address());
    broker
        .login(SecuredBroker.PASSWORD)
        .forEach((key, value) -> properties.put(prefix + "configuration." + key, value));
  }

  @Test
  void should_warn_of_the_payload_limit_and_relay_what_the_largest_producer_could(
      CapturedOutput log) {
    String large = "large-" + topic;
    broker.plain().createTopic(large, 1, Map.of("max.message.bytes", "3000000"));
    Map<String, Object> properties = with(h2(), false);
    properties.put("outbox.kafka.topics", large);
    sendTwoMegabytes(Applications.TwoSizes.class, properties, "a");

    properties.put(Servers.HAS_STARTER, true);
    assertThatThrownBy(() -> sendTwoMegabytes(Applications.TwoSizes.class, properties, "b"))
        .hasStackTraceContaining("more than the limit of 900000");
    assertThat(log.getAll()).containsOnlyOnce("[second] has max.request.size=3000000");

    sendTwoMegabytes(Applications.TwoSizesAndWriter.class, properties, "c");
  }

  private static void sendTwoMegabytes(
      Class<?> beans, Map<String, Object> properties, String letter) {
    String name = (String) properties.get("outbox.kafka.topics");
    String value = letter.repeat(2_000_000);
    try (ConfigurableApplicationContext app = Servers.start(beans, properties)) {
      inTransaction(app, () -> app.getBean(KafkaTemplate.class).send(name, value).join());
      awaitValue(name, value);
    }
  }

  @Test
  void should_name_factories_of_different_clusters_at_start() {
    Map<String, Object> properties = with(h2(), false);
    properties.put("spring.kafka.bootstrap-servers", "");
    properties.put("test.orders", broker.plain().bootstrapServers());
    properties.put("test.logs", broker.address());
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    try (ConfigurableApplicationContext app = Servers.start(TwoClusters.class, properties)) {
      assertThat(app.getBeanDefinitionNames())
          .contains("orders", "logs")
          .noneMatch(name -> name.startsWith("outbox"));
    }

    properties.put(Servers.HAS_STARTER, true);
    assertThatThrownBy(() -> Servers.start(TwoClusters.class, properties).close())
        .hasStackTraceContaining("[logs] with the brokers")
        .hasStackTraceContaining("[orders] with the brokers");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_deliver_all_sends_of_a_job_before_it_exits(boolean hasStarter, CapturedOutput log)
      throws Exception {
    runJob(with(Servers.newDatabase().properties(), hasStarter), 5_000, log);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @RequiredTool("mysqld")
  void should_deliver_all_sends_of_a_job_on_mysql(boolean hasStarter, CapturedOutput log)
      throws Exception {
    runJob(with(Servers.newMySqlDatabase(), hasStarter), 1_500, log);
  }

  private void runJob(Map<String, Object> properties, int count, CapturedOutput log)
      throws Exception {
    properties.put("spring.main.lazy-initialization", true);
    try (ConfigurableApplicationContext app = Servers.start(Job.class, properties)) {
      Farewell farewell = app.getBean(Farewell.class);
      app.getBean(Applications.LateFarewell.class).given().add(farewell);
      send(app, count, "value");
      ThreadPoolTaskExecutor tasks = app.getBean("tasks", ThreadPoolTaskExecutor.class);
      tasks.execute(() -> {
        await().atMost(Duration.ofMinutes(3)).until(tasks.getThreadPoolExecutor()::isShutdown);
        farewell.send();
      });
    }
    assertThat(records()).isEqualTo(count + 3);
    assertThat(log.getAll()).doesNotContain(LEFT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_destroy_the_beans_of_the_application_in_their_usual_order(boolean hasStarter)
      throws Exception {
    try (var app = Servers.start(Applications.Buffering.class, with(h2(), hasStarter))) {
      List<String> buffer = app.getBean(Applications.Buffer.class).values();
      ThreadPoolTaskExecutor tasks = app.getBean("tasks", ThreadPoolTaskExecutor.class);
      tasks.execute(() -> {
        await().atMost(DEADLINE).until(tasks.getThreadPoolExecutor()::isShutdown);
        buffer.add("last");
      });
    }
    assertThat(records()).isEqualTo(1);
  }

  @Test
  void should_drain_a_tenant() throws Exception {
    String tenant = h2Url();
    SqlMigrator.migrateOutbox(new DriverManagerDataSource(tenant), "outbox");
    Map<String, Object> properties = with(h2(), true);
    properties.put("test.tenant", tenant);
    try (ConfigurableApplicationContext app = Servers.start(Tenants.class, properties)) {
      Tenants.CURRENT.set("tenant");
      send(app, 1_500, "value");
    } finally {
      Tenants.CURRENT.remove();
    }
    assertThat(records()).isEqualTo(1_500);
  }

  @Test
  void should_leave_a_backlog_to_a_peer_and_otherwise_drain_it_or_warn(CapturedOutput log)
      throws Exception {
    DataSource database = new DriverManagerDataSource(h2Url());
    SqlMigrator.migrateOutbox(database, "outbox");
    OutboxRelay owner = slowRelay(database).drainTimeout(Duration.ofHours(1)).start();
    await().atMost(DEADLINE).until(() -> owner.health().buckets() == 64);
    try (OutboxRelay peer = slowRelay(database).drainTimeout(Duration.ofMillis(100)).start();
        Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder()
          .build()
          .appendAll(
              connection,
              IntStream.range(0, 5_000)
                  .mapToObj(number -> OutboxEvent.of(topic, "" + number, "Placed", "{}"))
                  .toList());
      connection.commit();

      owner.close();
      assertThat(log.getAll()).doesNotContain(LEFT);
      await().atMost(DEADLINE).until(() -> peer.health().buckets() == 64);
    }
    assertThat(records()).isLessThan(5_000);
    assertThat(log.getAll()).contains(LEFT);

    relay(database).drainTimeout(Duration.ofMinutes(2)).start().close();
    assertThat(records()).isGreaterThanOrEqualTo(5_000);
  }

  private OutboxRelay.Builder slowRelay(DataSource database) {
    return relay(database).setting("batch.size", "1");
  }

  private OutboxRelay.Builder relay(DataSource database) {
    return OutboxRelay.builder()
        .dataSource(database)
        .setting("topic.pattern", "${aggregate_type}")
        .kafka(Map.of("bootstrap.servers", broker.plain().bootstrapServers()));
  }

  @Test
  void should_start_a_test_context_with_another_broker_on_the_same_database() throws Exception {
    Map<String, Object> database = h2();
    Map<String, Object> second = with(database, true);
    second.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    second.put("logging.level.org.springframework.boot.SpringApplication", "off");
    Servers.broker().createTopic(topic, 1);
    try (ConfigurableApplicationContext first = Servers.start(Plain.class, with(database, true))) {
      send(first, 1, "value");
      awaitRecords(1);
      assertThatThrownBy(() -> Servers.start(Plain.class, second).close())
          .hasStackTraceContaining("another Kafka cluster");

      second.put("outbox.kafka.enabled", false);
      assertThat(offsetOfDirectSend(second)).isZero();
      second.put("outbox.relay.enabled", false);
      assertThat(offsetOfDirectSend(second)).isOne();
      second.put(Servers.HAS_STARTER, false);
      assertThat(offsetOfDirectSend(second)).isEqualTo(2);
    }
  }

  private long offsetOfDirectSend(Map<String, Object> properties) {
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      KafkaTemplate<String, String> template = app.getBean(KafkaTemplate.class);
      return template.send(topic, "direct").join().getRecordMetadata().offset();
    }
  }

  private void send(ConfigurableApplicationContext app, int count, String value) {
    KafkaTemplate<String, String> template = app.getBean(KafkaTemplate.class);
    inTransaction(
        app, () -> IntStream.range(0, count).forEach(key -> template.send(topic, "" + key, value)));
    template.flush();
  }

  private static void inTransaction(ConfigurableApplicationContext app, Runnable body) {
    app.getBean(TransactionTemplate.class).executeWithoutResult(status -> body.run());
  }

  private void awaitRecords(int count) {
    await().atMost(DEADLINE).until(() -> records() >= count);
  }

  /** A count of records could include duplicates of earlier ones. */
  private static void awaitValue(String name, String value) {
    TopicPartition partition = new TopicPartition(name, 0);
    try (var consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", broker.plain().bootstrapServers(), "fetch.max.wait.ms", 20),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      await()
          .atMost(DEADLINE.multipliedBy(2))
          .pollInSameThread()
          .until(() ->
              consumer.poll(Duration.ofMillis(100)).records(partition).stream()
                  .anyMatch(record -> record.value().equals(value)));
    }
  }

  private long records() throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }
}
