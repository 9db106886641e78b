package org.outboxconnect.spring.consuming;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaListenerErrorHandler;

@Tag("extended")
class IdempotentIT {
  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));

  /** For each failure of the manual listener: its record's offset minus the committed one. */
  private static final List<Long> UNCOMMITTED = new CopyOnWriteArrayList<>();

  private static Topics topics;
  private static KafkaProducer<byte[], String> producer;
  private static ConfigurableApplicationContext app;
  private static JdbcTemplate jdbc;

  @Import({ExistingListeners.class, ExistingListeners.Handlers.class})
  static class Application {
    @Bean
    ConcurrentKafkaListenerContainerFactory<Object, Object> immediate(
        ConsumerFactory<Object, Object> consumers) {
      var factory = new ConcurrentKafkaListenerContainerFactory<Object, Object>();
      factory.setConsumerFactory(consumers);
      factory.getContainerProperties().setAckMode(AckMode.MANUAL_IMMEDIATE);
      DefaultErrorHandler errors = new DefaultErrorHandler();
      errors.setRetryListeners((record, failure, attempt) ->
          UNCOMMITTED.add(record.offset() - committed("manual", record.topic())));
      factory.setCommonErrorHandler(errors);
      return factory;
    }

    /** Spring's default behaviour, which drops a record after ten attempts. */
    @Bean
    DefaultErrorHandler ownErrorHandler() {
      return new DefaultErrorHandler();
    }

    @Bean
    KafkaListenerErrorHandler toIndex() {
      return (message, failure) -> {
        throw new BatchListenerFailedException(
            "translated", Integer.parseInt(failure.getCause().getMessage()));
      };
    }

    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }
  }

  @BeforeAll
  static void start() {
    topics = new Topics("orders", "payments", "readings", "acknowledged", "retried");
    String servers = Servers.broker().bootstrapServers();
    producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers),
            new ByteArraySerializer(),
            new StringSerializer());
    Servers.Database database = Servers.newDatabase();
    jdbc = new JdbcTemplate(database.dataSource());
    jdbc.execute("CREATE TABLE effect (n serial, listener text, value text)");
    jdbc.execute("CREATE TABLE checked_at_commit (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)");
    Map<String, Object> properties = database.properties();
    properties.put("spring.kafka.bootstrap-servers", servers);
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    properties.put("outbox.strict", true);
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("logging.level.org.springframework.kafka", "off");
    app = Servers.start(Application.class, properties);
  }

  @AfterAll
  static void stop() {
    app.close();
    producer.close();
    topics.close();
  }

  @Test
  void should_apply_each_record_once_and_replay_for_one_consumer() throws Exception {
    String id = UUID.randomUUID().toString();
    send("orders", "a", "first", "eventId", id);
    send("orders", "a", "first", "eventId", id);
    send("orders", "a", "fail-checked", "eventId", UUID.randomUUID().toString());
    send("orders", "a", "foreign");
    send("orders", "a", "foreign");
    send("orders", "a", "first", "eventId", id, "outboxReplayId", "r1", "outboxReplayFor", "audit");
    send(
        "orders",
        "a",
        "copy",
        "eventId",
        UUID.randomUUID().toString(),
        "outboxReplayId",
        "r2",
        "outboxReplayFor",
        "audit",
        "outboxReplaySource",
        "orders 0 0");

    assertThat(effects("stock", "orders", 7))
        .containsExactly("first", "fail-checked", "foreign", "foreign");
    assertThat(effects("audit", "orders", 7))
        .containsExactly("first", "fail-checked", "foreign", "foreign", "first", "copy");
    assertThat(ExistingListeners.FAILED).contains("fail-checked");
    assertThat(count("stock", "duplicate")).isEqualTo(3);

    var container =
        app.getBean(KafkaListenerEndpointRegistry.class).getListenerContainers().stream()
            .filter(each -> "stock".equals(each.getGroupId()))
            .findFirst()
            .orElseThrow();
    container.stop();
    topics.reset("stock", "orders");
    container.start();
    assertThat(effects("stock", "orders", 7)).hasSize(4);
    assertThat(count("stock", "duplicate")).isEqualTo(10);

    // Duplicates of one event keep the replay busy until it is killed.
    String last = UUID.randomUUID().toString();
    for (int i = 0; i < 60; i++) {
      send("orders", "a", "last", "eventId", last);
    }
    Process killed = replayOrdersForStock(1);
    try {
      WAIT.until(() -> committed("stock", "orders") > 67);
    } finally {
      killed.destroyForcibly().waitFor();
    }
    Process resumed = replayOrdersForStock(0);
    assertThat(resumed.inputReader().readAllAsString()).contains("Resume replay");
    assertThat(resumed.waitFor()).isZero();
    int records = topics.keys("orders").size();
    assertThat(effects("stock", "orders", records).stream().skip(5))
        .containsExactly("first", "fail-checked", "last");
    assertThat(effects("audit", "orders", records)).hasSize(7);
  }

  private static Process replayOrdersForStock(int rate) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-jar",
            "../../../operations/target/outboxctl.jar",
            "replay",
            "--bootstrap-server=" + Servers.broker().bootstrapServers(),
            "--topic=orders",
            "--since=1d",
            "--for-consumer=stock",
            "--follow-ups=publish",
            "--rate=" + rate,
            "--yes")
        .redirectErrorStream(true)
        .start();
  }

  @Test
  void should_identify_a_record_by_an_expression_and_prune_its_row() throws Exception {
    send("payments", "p1", "ten", "eventId", UUID.randomUUID().toString());
    send("payments", "p1", "ten again", "eventId", UUID.randomUUID().toString());
    send("payments", "p2", "twenty");
    assertThat(effects("ledger", "payments", 3)).containsExactly("ten", "twenty");

    assertThat(
            jdbc.update(
                "UPDATE inbox SET received_at = now() - interval '31 days' WHERE consumer = 'ledger'"))
        .isEqualTo(2);
    app.getBean("inboxPruning", HousekeepingTask.class).run();
    assertThat(jdbc.queryForList("SELECT consumer FROM inbox", String.class))
        .doesNotContain("ledger");
  }

  @Test
  void should_drop_duplicates_from_a_batch_and_keep_the_records_before_a_failure() {
    String id = "not a UUID";
    List.of(
            record("readings", "a", "1", "eventId", id),
            record("readings", "a", "1", "eventId", id),
            record("readings", "b", "2"),
            record("readings", "c", "bad"),
            record("readings", "d", "3"))
        .forEach(record -> {
          var _ = producer.send(record);
        });
    producer.flush();

    assertThat(effects("meters", "readings", 5)).containsExactly("a1", "b2", "d3");
    assertThat(effects("translated", "readings", 5)).containsExactly("1", "2", "3");
    assertThat(ExistingListeners.IN_BATCHES).as("Spring's ten attempts").hasSize(10);
  }

  @Test
  void should_acknowledge_only_after_the_commit_and_also_a_duplicate() throws Exception {
    String id = UUID.randomUUID().toString();
    send("acknowledged", "a", "fail-nack");
    send("acknowledged", "a", "fail-commit", "eventId", id);
    send("acknowledged", "a", "fail-commit", "eventId", id);

    assertThat(effects("manual", "acknowledged", 3)).containsExactly("fail-nack", "fail-commit");
    assertThat(ExistingListeners.FAILED).contains("fail-nack", "fail-commit");
    assertThat(UNCOMMITTED).containsExactly(0L);
  }

  @Test
  void should_share_the_inbox_with_the_retry_topics() throws Exception {
    String id = UUID.randomUUID().toString();
    send("retried", "a", "fail-twin", "eventId", id);
    send("retried", "a", "fail-twin", "eventId", id);
    send("retried", "a", "fail-foreign");
    send(
        "retried-again",
        "a",
        "a copy for another consumer",
        "eventId",
        UUID.randomUUID().toString(),
        "outboxReplayId",
        "r",
        "outboxReplayFor",
        "audit",
        "outboxReplaySource",
        "retried 0 0",
        "kafka_original-topic",
        "retried");

    WAIT.until(() -> count("retrying", "first_time") + count("retrying", "duplicate") == 4);
    assertThat(effects("retrying", "retried", 3))
        .hasSize(2)
        .contains("fail-foreign from retried-again")
        .anyMatch(effect -> effect.startsWith("fail-twin"));
  }

  private static ProducerRecord<byte[], String> record(
      String topic, String key, String value, String... headers) {
    var record = new ProducerRecord<>(topic, key.getBytes(UTF_8), value);
    for (int i = 0; i < headers.length; i += 2) {
      record.headers().add(headers[i], headers[i + 1].getBytes(UTF_8));
    }
    return record;
  }

  private static void send(String topic, String key, String value, String... headers)
      throws ExecutionException, InterruptedException {
    producer.send(record(topic, key, value, headers)).get();
  }

  private static long committed(String group, String topic) {
    try {
      return topics.committed(group, topic);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static List<String> effects(String group, String topic, long records) {
    WAIT.until(() -> committed(group, topic), offset -> offset == records);
    return jdbc.queryForList(
        "SELECT value FROM effect WHERE listener = ? ORDER BY n", String.class, group);
  }

  private static double count(String consumer, String outcome) {
    return app.getBean(MeterRegistry.class)
        .get("outbox.inbox.messages")
        .tags("consumer", consumer, "outcome", outcome)
        .counter()
        .count();
  }
}
