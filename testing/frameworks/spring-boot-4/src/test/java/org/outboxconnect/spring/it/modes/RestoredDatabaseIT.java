package org.outboxconnect.spring.it.modes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.util.backoff.FixedBackOff;

/** The database of an {@code @Idempotent} listener loses transactions, and Kafka does not. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class RestoredDatabaseIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final List<String> TABLES = List.of("inbox", "inbox_progress", "effect");
  private static final Servers.Database DATABASE = Servers.newDatabase();
  private static Service shared;
  private static Admin admin;

  private final String topic = Service.newTopic();
  private final TopicPartition partition = new TopicPartition(topic, 0);
  private Service service = shared;
  private Listener listener = new Listener.Single();
  private MessageListenerContainer container;
  private String home = "outbox_connect.";

  @KafkaListener(
      id = Listener.ID,
      groupId = Listener.GROUP,
      containerFactory = Listener.FACTORY,
      topics = Listener.TOPIC)
  public static class PartlyProtected extends Listener {
    final List<Object> unprotected = new CopyOnWriteArrayList<>();
    Runnable meanwhile = () -> {};

    @Idempotent
    @Transactional
    @KafkaHandler
    public void on(String value) {
      store(value);
    }

    @KafkaHandler
    public void on(StringBuilder value) {
      unprotected.add(value);
      meanwhile.run();
    }
  }

  @BeforeAll
  static void startService() {
    Map<String, Object> properties = DATABASE.properties();
    properties.put("outbox.migrations.schema", "outbox_connect");
    shared = new Service(Service.Empty.class, true, properties);
    admin = Admin.create(Map.of("bootstrap.servers", Servers.broker().bootstrapServers()));
  }

  @AfterAll
  static void stopService() {
    shared.close();
    admin.close();
  }

  @AfterEach
  void stopListener() {
    if (container != null) {
      container.stop();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "record, BATCH",
    "record, RECORD",
    "record, COUNT_TIME",
    "assigned, BATCH",
    "batch, BATCH",
    "manual, MANUAL_IMMEDIATE",
    "manual batch, MANUAL"
  })
  void should_apply_the_undone_records_again_while_it_runs(String form, AckMode mode) {
    listener =
        switch (form) {
          case "assigned" -> new Listener.Assigned();
          case "batch" -> new Listener.Batch();
          case "manual" ->
              new Listener.Manual((self, value, acknowledgment) -> {
                self.store(value);
                acknowledgment.acknowledge();
              });
          case "manual batch" ->
              new Listener.ManualBatch((self, values, acknowledgment) -> {
                values.forEach(self::store);
                acknowledgment.acknowledge();
              });
          default -> listener;
        };
    start(factory -> {
      factory.getContainerProperties().setAckMode(mode);
      factory.getContainerProperties().setAckCount(7);
      factory.getContainerProperties().setAckTime(200);
    });

    restoreWhileItRuns();
  }

  @Test
  @RequiredTool("mysqld")
  void should_apply_the_undone_records_again_on_mysql() throws Exception {
    restoreAnotherDatabase(Servers.newMySqlDatabase());
  }

  @Test
  void should_apply_the_undone_records_again_on_h2() {
    restoreAnotherDatabase(
        Map.of("spring.datasource.url", "jdbc:h2:mem:restored;MODE=PostgreSQL;DB_CLOSE_DELAY=-1"));
  }

  private void restoreAnotherDatabase(Map<String, Object> properties) {
    try (Service other = new Service(Service.Empty.class, true, properties)) {
      service = other;
      home = "";
      start(factory -> {});
      restoreWhileItRuns();
    }
  }

  private void restoreWhileItRuns() {
    consume(0, 5);
    backUp();
    consume(5, 35);
    restore();

    service.send(topic, values(35, 36));

    awaitEffects(values(0, 36));
  }

  @Test
  void should_apply_the_undone_records_after_a_restart_without_a_new_record() {
    start(factory -> {});
    consume(0, 5);
    backUp();
    consume(5, 35);
    container.stop();
    restore();
    assertThat(service.effects(listener.id)).hasSize(5);

    container.start();

    awaitEffects(values(0, 35));
  }

  /** The stored progress is intact, and the later records of the same poll succeed. */
  @Test
  void should_notice_a_failover_between_two_records_of_one_poll() {
    JdbcTemplate outside = new JdbcTemplate(DATABASE.dataSource());
    List<Integer> undone = new CopyOnWriteArrayList<>();
    listener =
        new Listener.Single() {
          @Override
          void apply(String value) {
            if (value.equals("5") && undone.isEmpty()) {
              outside.update("DELETE FROM outbox_connect.inbox WHERE consumer = ?", group);
              undone.add(outside.update("DELETE FROM effect WHERE listener = ?", id));
            }
            store(value);
          }
        };
    service.send(topic, values(0, 10));

    start(factory -> {});

    await().atMost(PATIENCE).until(() -> undone.equals(List.of(5)));
    awaitEffects(values(0, 10));
  }

  /** The error handler polls between its attempts, and seeks to the batch when it is paused. */
  @Test
  void should_keep_a_rewind_when_the_error_handler_seeks_to_a_failed_batch(CapturedOutput log) {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    listener =
        new Listener.Batch() {
          @Override
          void apply(String value) {
            hasFailed = value.equals("10") && isBroken.get();
            Assert.state(!hasFailed, "broken");
            store(value);
          }
        };
    start(RestoredDatabaseIT::retryForever);
    consume(0, 5);
    backUp();
    consume(5, 10);
    service.send(topic, values(10, 11));
    await().atMost(PATIENCE).until(() -> listener.hasFailed);
    restore();
    await().atMost(PATIENCE).until(() -> log.getAll().contains(partition + " again from offset"));
    container.pause();
    await().atMost(PATIENCE).until(container::isContainerPaused);

    isBroken.set(false);
    container.resume();

    awaitEffects(values(0, 11));
  }

  /** The container commits the offset that it has held, just before it handles a failure. */
  @Test
  void should_not_take_an_offset_from_before_the_rewind_for_progress() {
    AtomicBoolean isBroken = new AtomicBoolean();
    listener =
        new Listener.Single() {
          @Override
          void apply(String value) {
            if (value.equals("5") && isBroken.get()) {
              ((ConcurrentMessageListenerContainer<?, ?>) container)
                  .getContainers()
                  .forEach(child -> child.getContainerProperties().setAckTime(1));
              throw new IllegalStateException("broken");
            }
            store(value);
          }
        };
    start(factory -> {
      retryForever(factory);
      factory.getContainerProperties().setAckMode(AckMode.TIME);
      factory.getContainerProperties().setAckTime(Duration.ofHours(1).toMillis());
    });
    service.send(topic, values(0, 10));
    awaitEffects(values(0, 10));
    isBroken.set(true);
    loseEffects();
    service.awaitOffset(listener.group, topic, 10);
    container.stop();
    assertThat(service.effects(listener.id)).isEqualTo(values(0, 5));

    isBroken.set(false);
    container.start();

    awaitEffects(values(0, 10));
  }

  private static void retryForever(ConcurrentKafkaListenerContainerFactory<?, ?> factory) {
    factory.setCommonErrorHandler(
        new DefaultErrorHandler(new FixedBackOff(100, FixedBackOff.UNLIMITED_ATTEMPTS)));
  }

  private void loseEffects() {
    service.jdbc.execute(
        "DELETE FROM outbox_connect.inbox WHERE consumer = '%s'; DELETE FROM effect WHERE listener = '%s'"
            .formatted(listener.group, listener.id));
  }

  @Test
  @SuppressWarnings("unchecked")
  void should_apply_the_undone_records_before_new_ones_with_two_instances() throws Exception {
    String halves = "t" + UUID.randomUUID();
    Servers.broker().createTopic(halves, 2);
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Service first = new Service(Service.Empty.class, true, settingsOf(server));
        Service second = new Service(Service.Empty.class, true, settingsOf(server))) {
      Consumer<ConcurrentKafkaListenerContainerFactory<String, String>> defaults =
          factory -> factory.setCommonErrorHandler(null);
      List<MessageListenerContainer> containers =
          List.of(
              first.add(listener.reading(halves), defaults),
              second.add(new Listener.Single().reading(halves).inGroup(listener.group), defaults));
      await()
          .atMost(PATIENCE)
          .until(() -> containers.stream().allMatch(c -> c.getAssignedPartitions().size() == 1));
      KafkaTemplate<String, String> template = first.context.getBean(KafkaTemplate.class);
      Consumer<List<String>> send =
          values ->
              values.forEach(v -> template.send(halves, Integer.parseInt(v) % 2, v, v).join());
      JdbcTemplate jdbc = new JdbcTemplate(server.dataSource());
      String effects = "SELECT content FROM effect ORDER BY content::int % 2, n";
      send.accept(values(0, 4));
      await().atMost(PATIENCE).until(() -> jdbc.queryForList(effects).size() == 4);
      server.stop();
      var backup = server.copyFiles(false);
      server.start();
      send.accept(values(4, 34));
      await().atMost(PATIENCE).until(() -> jdbc.queryForList(effects).size() == 34);

      server.stop();
      send.accept(values(34, 40));
      server.restoreFiles(backup);
      server.start();

      List<String> expected = new ArrayList<>(values(0, 40));
      expected.sort((a, b) -> Integer.parseInt(a) % 2 - Integer.parseInt(b) % 2);
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () -> assertThat(jdbc.queryForList(effects, String.class)).isEqualTo(expected));
    }
  }

  private static Map<String, Object> settingsOf(PostgresServer server) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("spring.datasource.url", server.jdbcUrl());
    settings.put("spring.datasource.username", server.user());
    settings.put("spring.datasource.password", server.password());
    settings.put("spring.kafka.consumer.heartbeat-interval", "200ms");
    settings.put("logging.level.com.zaxxer", "off");
    return settings;
  }

  @Test
  void should_stop_without_a_row_until_an_operator_resets_the_offsets(CapturedOutput log)
      throws Exception {
    backUp();
    start(factory -> {});
    consume(0, 4);
    container.stop();
    restore();

    container.start();

    awaitStop(log, "has no row");
    assertThat(service.effects(listener.id)).isEmpty();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(Servers.health(service.context))
                .startsWith("DOWN")
                .contains("consumer " + listener.group + "=stopped"));
    setOffset(partition, new OffsetAndMetadata(3));
    container.start();
    awaitEffects(values(3, 4));
    assertThat(Servers.health(service.context)).doesNotContain(listener.group);
  }

  /** An earlier release commits no metadata either, nor does a listener without the annotation. */
  @Test
  void should_never_go_back_behind_an_offset_that_somebody_else_has_set(CapturedOutput log) {
    start(factory -> {});
    consume(0, 2);
    container.stop();
    backUp();
    service.send(topic, values(2, 4));
    setOffset(partition, new OffsetAndMetadata(4));
    container.start();
    consume(4, 6);
    assertThat(service.effects(listener.id)).containsExactly("0", "1", "4", "5");

    restore();

    awaitStop(log, "could repeat");
    assertThat(service.effects(listener.id)).containsExactly("0", "1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_stop_only_if_it_would_call_an_unprotected_method_again(
      boolean isInBackup, CapturedOutput log) {
    PartlyProtected mixed = new PartlyProtected();
    listener = mixed;
    start(RestoredDatabaseIT::readTwoTypes);
    consume(0, 1);
    backUp();
    service.send(topic, List.of("other"));
    service.awaitOffset(listener.group, topic, 2);
    if (isInBackup) {
      backUp();
    }
    consume(2, 4);

    restore();

    if (isInBackup) {
      awaitEffects(List.of("0", "2", "3"));
    } else {
      awaitStop(log, "could repeat");
      // Kafka has the evidence, so the next owner of the partition stops too.
      container.start();
      await().atMost(PATIENCE).until(() -> !container.isRunning());
      assertThat(service.effects(listener.id)).containsExactly("0");
    }
    assertThat(mixed.unprotected).hasSize(1);
  }

  /** The database fails during an unprotected call, and returns only after the listener's stop. */
  @ParameterizedTest
  @ValueSource(strings = {"0", "other"})
  void should_stop_only_if_an_unprotected_call_hides_an_unconfirmed_record(
      String first, CapturedOutput log) {
    PartlyProtected mixed = new PartlyProtected();
    listener = mixed;
    mixed.meanwhile =
        () -> {
          loseEffects();
          service.jdbc.execute(
              "ALTER TABLE IF EXISTS outbox_connect.inbox_progress RENAME TO away");
        };
    service.send(topic, List.of(first, "other"));
    try {
      start(RestoredDatabaseIT::readTwoTypes);
      service.awaitOffset(listener.group, topic, 2);
      container.stop();
    } finally {
      service.jdbc.execute("ALTER TABLE outbox_connect.away RENAME TO inbox_progress");
    }
    mixed.unprotected.clear();
    service.send(topic, values(2, 3));

    container.start();

    if (first.equals("other")) {
      awaitEffects(values(2, 3));
    } else {
      awaitStop(log, "could repeat");
    }
    assertThat(mixed.unprotected).isEmpty();
  }

  private static void readTwoTypes(
      ConcurrentKafkaListenerContainerFactory<String, String> factory) {
    factory.getContainerProperties().setAckMode(AckMode.RECORD);
    Service.setConsumerProperty(factory, "value.deserializer", TwoTypes.class.getName());
  }

  public static class TwoTypes implements Deserializer<Object> {
    @Override
    @SuppressWarnings("UnnecessaryStringBuilder") // The type selects the handler.
    public Object deserialize(String topic, byte[] data) {
      String value = new String(data, UTF_8);
      return value.equals("other") ? new StringBuilder(value) : value;
    }
  }

  @Test
  void should_go_back_to_the_oldest_record_when_kafka_has_deleted_some() throws Exception {
    setOffset(partition, new OffsetAndMetadata(0));
    start(factory -> Service.setConsumerProperty(factory, "auto.offset.reset", "latest"));
    consume(0, 1);
    backUp();
    consume(1, 6);
    container.stop();
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3))).all().get();
    restore();

    container.start();

    awaitEffects(List.of("0", "3", "4", "5"));
  }

  public static class Retried {
    @Autowired JdbcTemplate jdbc;

    @Idempotent
    @Transactional
    @RetryableTopic(attempts = "2")
    @KafkaListener(topics = "${test.topic}", groupId = "retried")
    public void on(String value, @Header(KafkaHeaders.RECEIVED_TOPIC) String from) {
      Assert.state(from.endsWith("-retry"), "only the retry succeeds");
      jdbc.update("INSERT INTO effect (listener, content) VALUES ('retried', ?)", value);
    }
  }

  @Import(Retried.class)
  static class WithRetryTopics {}

  @Test
  void should_apply_an_undone_record_of_a_retry_topic_again() {
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("test.topic", topic);
    try (Service retrying = new Service(WithRetryTopics.class, true, properties)) {
      retrying.send(topic, List.of("0"));
      String finished = "SELECT topic FROM inbox_progress WHERE finished_to = 1";
      await().atMost(PATIENCE).until(() -> retrying.jdbc.queryForList(finished).size() == 2);
      assertThat(retrying.jdbc.queryForList("SELECT topic FROM inbox_progress", String.class))
          .containsExactlyInAnyOrder(topic, topic + "-retry");

      // The backup was taken between the failure and the retry.
      retrying.jdbc.execute(
          "DELETE FROM inbox; DELETE FROM effect; UPDATE inbox_progress SET finished_to = 0 WHERE topic LIKE '%-retry'");

      await().atMost(PATIENCE).until(() -> retrying.effects("retried").equals(List.of("0")));
    }
  }

  /** MirrorMaker copies the metadata of an offset to the renamed topic. */
  @Test
  void should_accept_the_offset_of_a_mirror() throws Exception {
    start(factory -> {});
    consume(0, 2);
    container.stop();
    String mirror = Service.newTopic();
    service.send(mirror, values(0, 3));
    var offsets = admin.listConsumerGroupOffsets(listener.group).partitionsToOffsetAndMetadata();
    setOffset(new TopicPartition(mirror, 0), offsets.get().get(partition));

    listener = new Listener.Single().reading(mirror).inGroup(listener.group);
    container = service.add(listener, factory -> {});

    awaitEffects(values(2, 3));
  }

  private void start(Consumer<ConcurrentKafkaListenerContainerFactory<String, String>> settings) {
    container = service.add(listener.reading(topic), settings);
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private void consume(int from, int to) {
    service.send(topic, values(from, to));
    service.awaitOffset(listener.group, topic, to);
  }

  private void setOffset(TopicPartition of, OffsetAndMetadata offset) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .untilAsserted(
            () -> admin.alterConsumerGroupOffsets(listener.group, Map.of(of, offset)).all().get());
  }

  private void awaitEffects(List<String> expected) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(service.effects(listener.id)).containsExactlyInAnyOrderElementsOf(expected));
  }

  private void awaitStop(CapturedOutput log, String reason) {
    await().atMost(PATIENCE).until(() -> !container.isRunning());
    assertThat(log.getAll().lines())
        .anyMatch(line ->
            line.contains(topic + "-0") && line.contains(reason) && line.contains("reset-offsets"));
  }

  private void backUp() {
    for (String table : TABLES) {
      service.jdbc.execute("DROP TABLE IF EXISTS saved_" + table);
      service.jdbc.execute("CREATE TABLE saved_%s AS SELECT * FROM %s".formatted(table, in(table)));
    }
  }

  private void restore() {
    new TransactionTemplate(service.context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(status -> {
          for (String table : TABLES) {
            service.jdbc.execute("DELETE FROM " + in(table));
            service.jdbc.execute(
                "INSERT INTO %s SELECT * FROM saved_%s".formatted(in(table), table));
          }
        });
  }

  private String in(String table) {
    return table.startsWith("inbox") ? home + table : table;
  }
}
