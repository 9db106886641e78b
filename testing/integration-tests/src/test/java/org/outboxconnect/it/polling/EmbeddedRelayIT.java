package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PgBouncer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.ds.PGSimpleDataSource;

/** What the embedded host adds to the contract: connections, producer settings and balancing. */
@Tag("extended")
@SuppressWarnings("try")
class EmbeddedRelayIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private PostgresOutbox outbox;

  @BeforeEach
  void createOutbox() throws SQLException {
    outbox = new PostgresOutbox(PIPELINE.stack().postgres(), PostgresOutbox.connect(PIPELINE));
  }

  @AfterEach
  void closeOutbox() {
    outbox.close();
  }

  @Test
  void should_wake_up_and_create_the_topic_whatever_the_application_sets_or_holds()
      throws Exception {
    AtomicInteger polls = new AtomicInteger();
    RelayListener listener =
        new RelayListener() {
          @Override
          public void onQuery(Duration time) {
            if (polls.incrementAndGet() % 2 == 0) {
              throw new NoClassDefFoundError("A listener without its library");
            }
            throw new IllegalStateException("A faulty listener");
          }
        };
    Map<String, String> hostile =
        Map.of(
            "acks",
            "0",
            "transactional.id",
            "app",
            "value.serializer",
            "org.example.Missing",
            "partitioner.class",
            "org.apache.kafka.clients.producer.RoundRobinPartitioner");
    try (HikariDataSource pool = pool(1);
        Connection onlyConnection = pool.getConnection();
        OutboxRelay relay =
            on(pool)
                .kafka(hostile)
                .listener(listener)
                .setting("poll.interval.ms", "60000")
                .start();
        TopicReader reader = PIPELINE.reader(outbox.database + ".events")) {
      await("the first poll", () -> polls.get() > 0);
      write(50, "'a'");

      relay.wakeUp();

      Wait.require("a poll before its interval", Duration.ofSeconds(40), () -> polls.get() > 1);
      assertThat(reader.await(50).stream().map(ConsumerRecord::partition).distinct()).hasSize(1);
      assertThat(relay.health().buckets()).isEqualTo(64);
    }
    try (Admin admin = Admin.create(kafka())) {
      String topic = outbox.database + ".events";
      assertThat(admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions())
          .hasSize(6);
    }
  }

  @Test
  void should_borrow_from_another_pool_only_if_it_has_a_spare_and_never_return_the_session()
      throws Exception {
    try (HikariDataSource tooSmall = opaquePool(1)) {
      assertThatThrownBy(on(tooSmall)::start).hasMessageContaining("no connection left");
    }
    try (HikariDataSource pool = opaquePool(2)) {
      try (OutboxRelay relay = on(pool).start()) {
        write(3_000, "n::text");
        awaitPublished();
      }
      await("the locks to be gone", () -> outbox.instances().isEmpty());
      try (Connection first = pool.getConnection();
          Connection second = pool.getConnection()) {
        for (Connection connection : List.of(first, second)) {
          assertThat(Queries.query(connection, "SHOW enable_seqscan", row -> row.getString(1)))
              .containsExactly("on");
        }
      }
    }
  }

  @Test
  @RequiredTool("pgbouncer")
  void should_refuse_a_transaction_pooler_without_changing_its_sessions() throws Exception {
    try (PgBouncer pooler = PgBouncer.before(outbox.server, outbox.database)) {
      PGSimpleDataSource pooled = pooler.dataSource();
      assertThatThrownBy(on(pooled)::start).hasMessageContainingAll("pooler", "outbox.relay.url");
      try (Connection connection = pooled.getConnection()) {
        assertThat(Queries.query(connection, "SHOW enable_seqscan", row -> row.getString(1)))
            .containsExactly("on");
      }

      try (OutboxRelay relay = direct().dataSource(pooled).start()) {
        write(1, "'a'");
        awaitPublished();
      }
    }
  }

  @Test
  void should_refuse_an_outbox_of_cdc_unless_a_switch_is_under_way() throws Exception {
    outbox.run("CREATE PUBLICATION outbox FOR TABLE outbox");
    outbox.run("SELECT outbox_create('public', 'outbox', '%s')".formatted(outbox.database));
    outbox.run(
        "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(outbox.database));
    for (String registered : List.of("unknown", "cdc")) {
      outbox.run("SELECT outbox_set_relay('%s')".formatted(registered));
      assertThatThrownBy(direct()::start).hasMessageContainingAll("CDC relays", outbox.database);
      assertThat(registeredRelay()).isEqualTo(registered);
    }

    outbox.run("SELECT outbox_set_relay('switching')");
    try (OutboxRelay relay = direct().start()) {
      outbox.run("SELECT outbox_set_relay('cdc')");
      await(
          "the relay to step back",
          () -> String.valueOf(relay.health().problem()).contains("CDC relays"));
      assertThat(registeredRelay()).isEqualTo("cdc");
    }
  }

  @Test
  void should_fail_the_start_for_a_wrong_setup_and_wait_for_a_database_that_is_down()
      throws Exception {
    assertThatThrownBy(direct().setting("batch.sice", "1")::start)
        .hasMessageContaining("did you mean batch.size");
    assertThatThrownBy(direct().setting("table", "missing")::start)
        .hasMessageContaining("does not exist");
    assertThatThrownBy(direct().kafka(Map.of("security.protocol", "plain"))::start)
        .hasMessageContaining("security.protocol");
    assertThatThrownBy(
            direct().url(outbox.server.jdbcUrl(), outbox.server.user(), "hunter2")::start)
        .hasMessageContaining("28P01")
        .hasMessageNotContaining("hunter2");

    try (TcpProxy proxy = TcpProxy.to(outbox.server.host(), outbox.server.port())) {
      proxy.cut();
      try (OutboxRelay relay =
          outbox.builder(proxy.port(), PIPELINE.stack().broker().bootstrapServers()).start()) {
        assertThat(relay.health().problem()).contains("Cannot relay");
        write(1, "'a'");
        proxy.restore();
        awaitPublished();
        assertThat(relay.health().problem()).isNull();
      }
    }
  }

  @Test
  void should_take_no_buckets_until_kafka_has_answered() throws Exception {
    // The broker does not speak SASL, so this login can never succeed.
    Map<String, String> wrong =
        Map.of(
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"relay\" password=\"hunter2\";");
    try (OutboxRelay relay = direct().kafka(wrong).start()) {
      assertThat(relay.health().problem()).isNotNull();
      await("a publish error", () -> outbox.status().publishErrors() > 0);
      await("the problem", () -> String.valueOf(relay.health().problem()).contains("Cannot"));

      assertThat(relay.health().problem())
          .contains("Cannot connect to Kafka")
          .doesNotContain("hunter2");
      assertThat(outbox.instances()).isEmpty();
    }
  }

  @Test
  void should_take_over_from_connect_tasks_and_share_the_buckets() throws Exception {
    try (OutboxUnderTest.Relay connector = outbox.startRelay(Map.of())) {
      awaitInstances("a Connect task (32 of 64 buckets)", "a Connect task (32 of 64 buckets)");
      try (OutboxRelay first = direct().instanceName("first").start()) {
        connector.close();
        awaitInstances("first (64 of 64 buckets)");
        try (OutboxRelay second = direct().instanceName("second").start()) {
          awaitInstances("first (32 of 64 buckets)", "second (32 of 64 buckets)");
          String servers =
              " --url %s --connect %s"
                  .formatted(outbox.url(), PIPELINE.stack().connect().worker(0).restUrl());
          assertThat(Tools.run(0, Tools.OUTBOXCTL, "status" + servers))
              .contains("second (32 of 64 buckets)");
          assertThat(
                  Tools.run(
                      0,
                      Tools.OUTBOXCTL,
                      "doctor --ignore access-shared-roles --ignore access-replication" + servers))
              .doesNotContain("no-connector");
        }
        awaitInstances("first (64 of 64 buckets)");
      }
    }
  }

  /** OpenTelemetry's agent would replace the trace context with a span of the relay. */
  @Test
  void should_run_as_a_process_and_keep_the_trace_context_under_a_tracing_agent(
      @TempDir Path folder) throws Exception {
    String agent =
        "-javaagent:%s -Dotel.traces.exporter=none -Dotel.metrics.exporter=none -Dotel.logs.exporter=none"
            .formatted(System.getProperty("outbox.otel.agent"));
    Map<String, String> environment = Map.of("JAVA_TOOL_OPTIONS", agent);
    String traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    outbox.run(
        "SELECT outbox_append('%s', 'a', 'Made', '1', '{\"traceparent\": \"%s\"}')"
            .formatted(outbox.database, traceparent));
    Path config =
        Files.writeString(
            folder.resolve("client.properties"),
            "bootstrap.servers=" + PIPELINE.stack().broker().bootstrapServers());
    int port = FreePorts.next();
    List<String> command =
        Tools.command(
            Tools.OUTBOXCTL,
            "relay --url %s --command-config %s --instance sidecar --listen 127.0.0.1:%d --set topic.pattern=%s"
                .formatted(outbox.url(), config, port, outbox.database));
    try (ChildProcess relay =
            ChildProcess.start("relay", command, environment, folder, folder.resolve("log"));
        TopicReader reader = PIPELINE.reader(outbox.database)) {
      assertThat(reader.await(1).get(0).headers().headers("traceparent"))
          .extracting(header -> new String(header.value(), StandardCharsets.UTF_8))
          .containsExactly(traceparent);
      awaitPublished();
      try (InputStream ready =
          URI.create("http://127.0.0.1:%d/health/ready".formatted(port)).toURL().openStream()) {
        assertThat(ready).hasContent("{\"instance\":\"sidecar\",\"buckets\":64,\"problem\":null}");
      }

      assertThat(relay.stop(CdcPipeline.GENEROUS)).isTrue();
      assertThat(relay.logTail(50))
          .contains("has stopped relaying")
          .doesNotContain(":" + outbox.server.password() + "@");
      assertThat(relay.logTail(200)).contains("opentelemetry-javaagent - version");
    }
  }

  @Test
  void should_recreate_a_deleted_topic_and_fit_its_batches_to_a_small_limit() throws Exception {
    String topic = outbox.database + ".events";
    PIPELINE.stack().broker().createTopic(topic, 1, Map.of("max.message.bytes", "5000"));
    try (OutboxRelay relay = direct().start();
        Admin admin = Admin.create(kafka())) {
      write(5_000, "n::text");
      awaitPublished();

      admin.deleteTopics(List.of(topic)).all().get();
      await("the deletion", () -> !admin.listTopics().names().get().contains(topic));
      write(10, "'a'");
      awaitPublished();
      await("a publish error", () -> outbox.status().publishErrors() > 0);
    }
  }

  private static Map<String, Object> kafka() {
    return Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers());
  }

  private static OutboxRelay.Builder on(DataSource dataSource) {
    return OutboxRelay.builder().dataSource(dataSource).kafka(kafka());
  }

  private OutboxRelay.Builder direct() {
    return outbox.builder(outbox.server.port(), PIPELINE.stack().broker().bootstrapServers());
  }

  private HikariDataSource pool(int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(outbox.server.jdbcUrl(outbox.database));
    pool.setUsername(outbox.server.user());
    pool.setPassword(outbox.server.password());
    pool.setMaximumPoolSize(size);
    return pool;
  }

  /** The relay cannot read its login, as with any other kind of pool. */
  private HikariDataSource opaquePool(int size) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(outbox.server.dataSource(outbox.database));
    pool.setMaximumPoolSize(size);
    pool.setAutoCommit(false);
    return pool;
  }

  private String registeredRelay() throws SQLException {
    return outbox.query("SELECT relay FROM outbox_registry", row -> row.getString(1));
  }

  private void write(int events, String aggregateId) throws SQLException {
    outbox.run(
        "SELECT outbox_append('%s', %s, 'Made', to_jsonb(n)) FROM generate_series(1, %d) AS n"
            .formatted(outbox.database, aggregateId, events));
  }

  private void awaitPublished() {
    await("all events to be published", () -> outbox.status().unpublished() == 0);
  }

  private void awaitInstances(String... expected) {
    await(
        List.of(expected).toString(),
        () -> outbox.instances().toString().equals(List.of(expected).toString()));
  }

  private static void await(String what, Callable<Boolean> condition) {
    Wait.require(what, CdcPipeline.GENEROUS, condition);
  }
}
