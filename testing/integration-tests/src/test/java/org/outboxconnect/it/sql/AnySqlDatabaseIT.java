package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.DuplicateEventException;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.client.MissingSchemaException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.DeadLetters;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.RedriveResult;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** What the writer, the inbox, the consumer and the migrations must do on every SQL database. */
@Timeout(180)
@SuppressWarnings({"try", "UnusedVariable"}) // relays and consumers work in the background
abstract class AnySqlDatabaseIT {

  static final Set<Integer> ALL_BUCKETS =
      IntStream.range(0, 64).boxed().collect(Collectors.toSet());

  @AutoClose final TestDatabase database;

  @AutoClose("shutdownNow")
  final ExecutorService threads = Executors.newCachedThreadPool();

  final OutboxWriter writer = OutboxWriter.builder().build();
  final String type = "t" + UUID.randomUUID();
  final Set<String> poison = ConcurrentHashMap.newKeySet();

  AnySqlDatabaseIT(SqlProduct product) {
    database = new TestDatabase(product).installed();
  }

  OutboxEvent event(String aggregateId, String json) {
    return OutboxEvent.of(type, aggregateId, "Happened", json);
  }

  TopicReader reader() {
    return new TopicReader(TestDatabase.broker().bootstrapServers(), type + ".events");
  }

  @Test
  void should_roll_back_the_change_when_a_failed_append_is_caught_and_committed() throws Exception {
    OutboxEvent stored = event("a", "1");
    database.write(stored);
    try (Connection connection = database.begin("")) {
      TestDatabase.effect(connection, "changed");
      assertThatThrownBy(
              () -> writer.appendAll(connection, List.of(event("a", "2"), stored, event("a", "3"))))
          .isInstanceOfSatisfying(
              DuplicateEventException.class, e -> assertThat(e.eventIndex()).hasValue(1))
          .hasMessageContaining("rolled back; do not continue");
      connection.commit();
    }
    assertThat(database.effects()).isEmpty();
    assertThat(database.texts("SELECT payload FROM outbox")).containsExactly("1");
  }

  @Test
  @Tag("extended")
  void should_roll_back_the_change_when_the_driver_throws_an_unchecked_exception()
      throws Exception {
    try (Connection connection = database.begin("")) {
      TestDatabase.effect(connection, "changed");
      assertThatThrownBy(() -> writer.append(failingToInsert(connection), event("a", "1")))
          .hasMessage("a fault of the driver");
      connection.commit();
    }
    assertThat(database.effects()).isEmpty();
  }

  private static Connection failingToInsert(Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            AnySqlDatabaseIT.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (self, method, arguments) -> {
              if (method.getName().equals("prepareStatement")
                  && arguments[0].toString().contains("INSERT INTO")) {
                throw new IllegalStateException("a fault of the driver");
              }
              return method.invoke(connection, arguments);
            });
  }

  @Test
  @Tag("extended")
  void should_commit_nothing_of_a_handler_that_catches_a_failed_append() throws Exception {
    OutboxEvent stored = event("a", "1");
    database.write(stored);
    try (Connection connection = database.begin("")) {
      assertThatThrownBy(() ->
              Inbox.forConsumer("c")
                  .apply(
                      connection,
                      UUID.randomUUID(),
                      (guarded, id) -> {
                        TestDatabase.effect(guarded, "before");
                        assertThat(catchThrowable(() -> writer.append(guarded, stored)))
                            .isNotNull();
                        TestDatabase.effect(guarded, "after");
                      }))
          .isInstanceOf(EndedTransactionException.class);
      connection.commit();
    }
    assertThat(database.effects()).isEmpty();
    assertThat(database.texts("SELECT consumer FROM inbox")).isEmpty();
  }

  @Test
  @Tag("extended")
  void should_refuse_what_needs_postgresql_or_does_not_exist() throws Exception {
    try (Connection connection = database.begin("")) {
      assertThatThrownBy(() ->
              OutboxWriter.builder()
                  .lockAggregates(true)
                  .build()
                  .append(connection, event("a", "1")))
          .hasMessageContaining("needs PostgreSQL");
      assertThatThrownBy(() ->
              OutboxWriter.builder().table("absent").build().append(connection, event("a", "1")))
          .isInstanceOf(MissingSchemaException.class);
      assertThatThrownBy(() ->
              OutboxWriter.builder()
                  .table("a; DROP TABLE b")
                  .build()
                  .append(connection, event("a", "1")))
          .hasMessageContaining("not a valid table name");
      assertThatThrownBy(() -> writer.append(connection, event("a", " ".repeat(900_000) + "1")))
          .isInstanceOf(InvalidEventException.class);
    }
    assertThatThrownBy(() -> database.relay().setting("notify.enabled", "true").start())
        .hasMessageContaining("needs PostgreSQL");
    assertThatThrownBy(() -> database.relay().setting("table", "absent").start())
        .hasMessageContaining("has no outbox [absent]");
  }

  @Test
  @Tag("extended")
  void should_keep_similar_names_apart() throws Exception {
    UUID id = UUID.randomUUID();
    for (String consumer : List.of("e", "E", "é")) { // a consumer's name cannot end in a space
      assertThat(Inbox.forConsumer(consumer).apply(database.pool, id, (connection, same) -> {}))
          .isEqualTo(InboxOutcome.FIRST_TIME);
    }
    database.run("INSERT INTO inbox (consumer, message_id) VALUES ('e ', '%s')".formatted(id));
    List<String> aggregates = List.of("e", "E", "é", "e ");
    database.write(aggregates.stream().map(each -> event(each, "1")).toArray(OutboxEvent[]::new));
    database.run("UPDATE outbox SET published_at = 1");
    for (String aggregate : aggregates) {
      assertThat(
              database
                  .admin
                  .outbox("outbox")
                  .replay(
                      new OutboxAdmin.Selection(null, type, aggregate, null, null, null), id, null)
                  .remaining())
          .containsExactly(Map.entry(type, 1L));
    }
  }

  @Test
  void should_apply_once_when_three_consumers_race_and_the_first_rolls_back() throws Exception {
    UUID id = UUID.randomUUID();
    Inbox inbox = Inbox.forConsumer("c");
    List<Future<InboxOutcome>> others = new ArrayList<>();
    try (Connection first = database.begin("")) {
      assertThat(inbox.record(first, id)).isEqualTo(InboxOutcome.FIRST_TIME);
      for (int i = 0; i < 2; i++) {
        others.add(
            threads.submit(() ->
                inbox.apply(
                    database.pool,
                    id,
                    (connection, same) -> TestDatabase.effect(connection, "applied"))));
      }
      awaitBlocked(2);
      first.rollback();
    }
    assertThat(List.of(others.get(0).get(), others.get(1).get()))
        .containsExactlyInAnyOrder(InboxOutcome.FIRST_TIME, InboxOutcome.DUPLICATE);
    assertThat(database.effects()).hasSize(1);
    try (Connection connection = database.begin("")) {
      UUID other = UUID.randomUUID();
      assertThat(inbox.recordAll(connection, List.of(other, id, other)))
          .containsExactly(InboxOutcome.FIRST_TIME, InboxOutcome.DUPLICATE, InboxOutcome.DUPLICATE);
    }
  }

  /** Waits until this many connections of the pool wait for the test's transaction. */
  void awaitBlocked(int connections) {
    Wait.require(
        "the rivals",
        TestDatabase.PATIENCE,
        () -> database.pool.getHikariPoolMXBean().getActiveConnections() == connections);
  }

  @Test
  @Tag("extended")
  void should_refuse_an_inbox_without_its_key() throws SQLException {
    database.run(
        "DROP TABLE inbox",
        "CREATE TABLE inbox (consumer VARCHAR(200), message_id VARCHAR(36))" + tableOptions());
    assertThatThrownBy(() ->
            Inbox.forConsumer("c").apply(database.pool, UUID.randomUUID(), (connection, id) -> {}))
        .hasMessageContaining("does not detect exactly the duplicates");
  }

  @Test
  void should_relay_exact_bytes_of_the_writer_and_of_a_plain_insert() throws Exception {
    String large =
        "{\"n\":12345678901234567890.123456789,  \"a\":\"\\\\'?" + "😀".repeat(224_000) + "\"}";
    database.write(event("a", large));
    database.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('%s', '%s', 'a', 'Happened', '{\"b\":1.10}')"
            .formatted(UUID.randomUUID(), type));
    assertThatThrownBy(() ->
            database.run(
                "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('42', 'a', 'a', 'A', '1')"))
        .hasMessageFindingMatch("(?i)id_is_uuid");
    assertThatThrownBy(() ->
            database.run(
                "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('z%s', 'a', 'a', 'A', '1')"
                    .formatted(UUID.randomUUID().toString().substring(1))))
        .hasMessageFindingMatch("(?i)id_is_uuid|unhex");
    try (OutboxRelay relay = database.relay().start();
        TopicReader reader = reader()) {
      assertThat(reader.await(2))
          .extracting(TopicReader::value)
          .containsExactly(large, "{\"b\":1.10}");
    }
  }

  @Test
  @Tag("extended")
  void should_report_and_recreate_a_missing_index() throws Exception {
    database.run(
        "DROP INDEX outbox_unpublished"
            + (database.server.product() == SqlProduct.SQLITE ? "" : " ON outbox"));

    database.write(event("a", "1"));

    try (OutboxRelay relay = database.relay().start();
        TopicReader reader = reader()) {
      assertThat(relay.health().problem())
          .containsPattern("(?i)outbox_unpublished.*outboxctl install");
      assertThat(database.admin.inspect())
          .extracting(Finding::rule)
          .containsExactly("statement-rejected");

      database.admin.outbox("outbox").installation().orElseThrow().action().run();
      assertThat(reader.await(1)).hasSize(1);
    }
  }

  @Test
  @Tag("extended")
  void should_send_a_replay_of_an_event_that_an_earlier_release_has_published_while_it_was_held()
      throws Exception {
    database.write(event("a", "1"), event("b", "2"));
    database.run("UPDATE outbox SET held = 1, published_at = 1 WHERE aggregate_id = 'a'");

    try (OutboxRelay relay = database.relay().start();
        TopicReader reader = reader()) {
      reader.awaitKey("b");
      database.run("UPDATE outbox SET published_at = NULL WHERE aggregate_id = 'a'");

      assertThat(reader.awaitKey("a")).hasSize(2);
    }
  }

  @Test
  @Tag("extended")
  void should_relay_an_outbox_of_version_2_and_upgrade_it_beside_a_writer_and_held_events()
      throws Exception {
    database.removeLanes();
    database.write(event("held", '"' + "x".repeat(5_000) + '"'), event("held", "0"));
    assertThat(database.admin.inspect()).extracting(Finding::rule).containsExactly("index-missing");
    AtomicBoolean isUpgraded = new AtomicBoolean();
    ParkedEvents parked = database.admin.outbox("outbox").parked();

    Semaphore published = new Semaphore(0);
    RelayListener listener =
        new RelayListener() {
          @Override
          public void onPublished() {
            published.release();
          }
        };

    try (OutboxRelay relay =
            database.relay().listener(listener).setting("payload.max.bytes", "4096").start();
        TopicReader reader = reader()) {
      Future<Integer> written =
          threads.submit(() -> {
            int count = 0;
            while (!isUpgraded.get()) {
              count++;
              database.write(event("held", "" + count), event("a", "" + count));
              published.acquire();
            }
            return count;
          });
      reader.awaitKey("a");
      assertThat(SqlMigrator.migrateOutbox(database.pool, "outbox")).isEqualTo(2);
      Wait.require(
          "held events",
          TestDatabase.PATIENCE,
          () ->
              written.isDone()
                  || !database.texts("SELECT id FROM outbox WHERE held = 1").isEmpty());
      isUpgraded.set(true);
      int count = written.get();
      parked.discard(List.of(parked.list(null, 1).get(0).id()));

      Map<String, List<Integer>> expected =
          Map.of(
              "a",
              IntStream.rangeClosed(1, count).boxed().toList(),
              "held",
              IntStream.rangeClosed(0, count).boxed().toList());
      assertThat(firstDeliveries(reader.awaitFirsts(expected))).isEqualTo(expected);
    }
  }

  static Map<String, List<Integer>> firstDeliveries(List<ConsumerRecord<byte[], byte[]>> records) {
    return records.stream()
        .map(record ->
            Map.entry(TopicReader.key(record), Integer.valueOf(TopicReader.value(record))))
        .distinct()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
  }

  @Test
  @Tag("extended")
  void should_relay_other_aggregates_from_behind_thousands_of_waiting_events() throws Exception {
    database.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers) VALUES ('%s', '%s', 'a', 'A', '0', 'no JSON')"
            .formatted(UUID.randomUUID(), type));
    database.write(
        IntStream.range(1, 3_000).mapToObj(n -> event("a", "" + n)).toArray(OutboxEvent[]::new));
    database.write(event("b", "0"));
    ParkedEvents parked = database.admin.outbox("outbox").parked();
    try (OutboxRelay relay = database.relay().start();
        TopicReader reader = reader()) {
      assertThat(reader.awaitKey("b")).hasSize(1);
      List<String> discarded = List.of(parked.list(null, 1).get(0).id());
      parked.discard(discarded);
      assertThat(replayOf(null).remaining()).isEmpty();
      assertThat(replayOf(null).discarded()).isOne();
      assertThat(replayOf(discarded).remaining()).containsValue(1L);
      assertThat(
              reader.await(3_000).stream()
                  .filter(record -> TopicReader.key(record).equals("a"))
                  .map(record -> Integer.valueOf(TopicReader.value(record))))
          .hasSize(2_999)
          .isSorted();
    }
  }

  private OutboxAdmin.Replay replayOf(List<String> ids) {
    return database
        .admin
        .outbox("outbox")
        .replay(
            new OutboxAdmin.Selection(ids, null, null, "A", null, null), UUID.randomUUID(), null);
  }

  @Test
  void should_dead_letter_hold_the_key_and_retry_on_request() throws Exception {
    createTopics();
    poison.add("a1");
    try (AutoCloseable consumer = startConsumer()) {
      send("a1", "a2", "b1");
      awaitSettled(1, 2);
      assertThat(database.admin.inbox().deadLetters(type, null).list(5))
          .extracting(letter -> letter.reason() + " " + letter.attempts())
          .containsExactly("failed 2", "waits 0");
      assertThat(database.texts("SELECT topic FROM inbox_attempt")).isEmpty();

      poison.clear();
      database
          .admin
          .inbox()
          .deadLetters(
              null, database.texts("SELECT message_id FROM inbox_parked WHERE reason = 'failed'"))
          .requestRetry();
      awaitSettled(3, 0);
    }
    assertThat(database.effects()).containsExactly("b1", "a1", "a2");

    database.run(
        "UPDATE inbox SET received_at = 1 WHERE received_at < (SELECT m FROM (SELECT MAX(received_at) AS m FROM inbox) newest)");
    InboxPruner pruner =
        InboxPruner.builder()
            .dataSource(database.pool)
            .kafka(kafka())
            .keep(Duration.ofDays(365))
            .source(InboxSource.of(type, kafka(), type + ".events"))
            .build();
    assertThat(pruner.prune().deleted()).isEqualTo(2);
  }

  @Test
  @Tag("extended")
  void should_find_the_record_that_ends_a_consumer_with_parallel_keys() throws Exception {
    createTopics();
    send("a1", "b1");
    InboxConsumer.Builder dying =
        consumer()
            .parallelKeys(2)
            .attempts(1)
            .handler((connection, message) -> {
              if (message.value().contains("b1")) {
                throw new InternalError();
              }
              TestDatabase.effect(connection, "a1");
            });
    for (int crash = 0; crash < 3; crash++) {
      assertThatThrownBy(dying.build()::run).hasRootCauseInstanceOf(InternalError.class);
    }

    try (AutoCloseable consumer = start(dying)) {
      awaitSettled(1, 1);
    }

    assertThat(database.texts("SELECT reason FROM inbox_parked")).containsExactly("process_ended");
    assertThat(database.texts("SELECT topic FROM inbox_attempt")).isEmpty();
  }

  @Test
  void should_know_a_record_that_shares_an_id_and_keep_its_dead_letter() throws Exception {
    UUID id = UUID.randomUUID();
    assertThat(areNew(id, "a", "b", "a", "b")).containsExactly(true, true, false, false);
    try (Connection connection = database.begin("")) {
      Inbox.forConsumer(type).remove(connection, List.of(id));
      connection.commit();
    }
    assertThat(areNew(id, "b", "c", "c")).containsExactly(false, true, false);

    try (Connection connection = database.pool.getConnection()) {
      Sql sql = StandardBackend.sql(connection);
      for (String key : List.of("c", "d")) {
        sql.update(
            "INSERT INTO inbox_parked (consumer, topic, partition_number, record_offset, message_key, message_id, own_id, reason, attempts) VALUES (?, 't', 0, ?, ?, ?, ?, 'failed', 1)",
            type,
            (int) key.charAt(0),
            key,
            id,
            RecordIds.ofKeyAndType(id, key.getBytes(StandardCharsets.UTF_8), null));
      }
      Expiry.prune(sql, Table.inbox(null), Instant.now().plusSeconds(3_600), 100);
    }
    assertThat(database.texts("SELECT message_key FROM inbox_parked")).containsExactly("d");
  }

  private List<Boolean> areNew(UUID id, String... keys) throws SQLException {
    List<Boolean> areNew = new ArrayList<>();
    for (String key : keys) {
      byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
      areNew.add(
          Inbox.forConsumer(type).apply(database.pool, id, bytes, Map.of(), (_, _) -> {})
              == InboxOutcome.FIRST_TIME);
    }
    return areNew;
  }

  @Test
  @Tag("extended")
  void should_apply_a_reused_id_and_commit_slow_calls_early() throws Exception {
    createTopics();
    String id = UUID.randomUUID().toString();
    Map<String, Object> settings =
        Map.of("bootstrap.servers", TestDatabase.broker().bootstrapServers());
    try (Producer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (String key : List.of("a", "b", "c", "d", "e", "f")) {
        var record = new ProducerRecord<>(type + ".events", key, key);
        String own = key.equals("a") || key.equals("f") ? id : UUID.randomUUID().toString();
        record.headers().add("id", own.getBytes(StandardCharsets.UTF_8));
        producer.send(record).get();
      }
    }
    List<Integer> calls = new CopyOnWriteArrayList<>();
    AtomicReference<InboxConsumer> running = new AtomicReference<>();
    InboxConsumer.Builder builder =
        consumer()
            .listener(
                new InboxListener() {
                  @Override
                  public void applied(int firstTime, int duplicates, Duration took) {
                    calls.add(firstTime);
                  }
                })
            .handler((connection, message) -> {
              TestDatabase.effect(connection, message.value());
              if (message.value().equals("b")) {
                Wait.require(
                    "the end of the transaction's time",
                    Duration.ofMinutes(1),
                    () -> running.get().state().handlerTime().toMillis() > 200);
              }
            });
    running.set(builder.build());
    try (AutoCloseable consumer = start(running.get())) {
      awaitSettled(6, 0);
    }
    assertThat(calls).startsWith(1, 1);
    assertThat(database.effects()).containsExactly("a", "b", "c", "d", "e", "f");
  }

  @Test
  @Tag("extended")
  void should_also_retry_the_records_of_a_key_that_arrive_after_the_request() throws Exception {
    createTopics();
    poison.addAll(List.of("a1", "b1"));
    try (AutoCloseable consumer = startConsumer()) {
      send("a1", "b1", "b2", "a2", "a3");
      awaitSettled(0, 5);
    }
    poison.clear();
    poison.add("a3");
    var selected =
        database
            .admin
            .inbox()
            .deadLetters(
                null,
                database.texts(
                    "SELECT message_id FROM inbox_parked WHERE message_key = 'a' AND reason = 'failed'"));
    selected.requestRetry();
    database.run("UPDATE inbox_parked SET retry = NULL WHERE reason = 'waits'"); // as new rows are

    try (AutoCloseable consumer = startConsumer()) {
      Wait.require("the retry", TestDatabase.PATIENCE, () -> selected.pending(List.of(type)) == 0);
    }

    assertThat(database.effects()).containsExactly("a1", "a2");
    assertThat(selected.remaining()).extracting(count -> count.records()).containsExactly(1L);
  }

  @Test
  @Tag("extended")
  void should_redrive_the_dead_letters_of_a_recreated_topic_in_order() throws Exception {
    createTopics();
    poison.add("a1");
    try (AutoCloseable consumer = startConsumer()) {
      send("a1", "a2");
      awaitSettled(0, 2);
    }
    try (Admin admin = Admin.create(kafka())) {
      admin.deleteTopics(List.of(type + ".events")).all().get();
      Wait.require(
          "the new topic",
          TestDatabase.PATIENCE,
          () -> {
            TestDatabase.broker().createTopic(type + ".events", 1);
            return true;
          });
    }
    try (AutoCloseable consumer = startConsumer()) {
      send("b1", "a3");
      awaitSettled(1, 3);
    }
    poison.clear();
    assertThat(DeadLetters.redrive(consumer())).isEqualTo(new RedriveResult(3, 0, 0, 0));
    assertThat(database.effects()).containsExactly("b1", "a1", "a2", "a3");
  }

  @Test
  @Tag("extended")
  void should_cancel_the_statement_of_a_handler_that_times_out() throws Exception {
    createTopics();
    database.run("CREATE TABLE digit (n INT)", "INSERT INTO digit VALUES (1)" + ", (2)".repeat(99));
    send("a1");
    InboxConsumer.Builder slow =
        consumer()
            .attempts(1)
            .timeout(Duration.ofSeconds(1))
            .handler((connection, message) ->
                TestDatabase.run(
                    connection,
                    "SELECT SUM(a.n + b.n + c.n + d.n + e.n + f.n) FROM digit a, digit b, digit c, digit d, digit e, digit f"));
    try (AutoCloseable consumer = start(slow)) {
      awaitSettled(0, 1);
    }

    // The redrive would wait for the inbox row of a statement that is still running.
    assertThat(threads.submit(() -> DeadLetters.redrive(consumer())).get(30, TimeUnit.SECONDS))
        .isEqualTo(new RedriveResult(1, 0, 0, 0));
  }

  @Test
  @Tag("extended")
  void should_refuse_a_relay_with_other_topics_until_the_live_one_has_stopped() {
    OutboxRelay.Builder other =
        database.relay().setting("topic.pattern", "other.${aggregate_type}");
    try (OutboxRelay first = database.relay().instanceName("first").start()) {
      assertThatThrownBy(other::start).hasMessageContaining("Relay [first] already sends");
      Wait.require(
          "the first relay's plain name",
          TestDatabase.PATIENCE,
          () ->
              database
                  .admin
                  .outbox("outbox")
                  .status()
                  .instances()
                  .equals(List.of(new RelayStatus.Instance("first", 64))));
    }
    other.start().close();
  }

  /** As when the server does not flush its commits, and loses those whose offsets Kafka has. */
  @Test
  @Tag("extended")
  void should_apply_again_what_the_database_has_lost() throws Exception {
    createTopics();
    try (AutoCloseable consumer = startConsumer()) {
      send("a1", "a2");
      awaitSettled(2, 0);
    }
    database.run(
        "DELETE FROM effect",
        "DELETE FROM inbox",
        "UPDATE inbox_progress SET finished_to = 0, started_to = 0");
    try (AutoCloseable consumer = startConsumer()) {
      awaitSettled(2, 0);
    }
    assertThat(database.effects()).containsExactly("a1", "a2");
  }

  private String tableOptions() throws SQLException {
    try (Connection connection = database.pool.getConnection()) {
      return Sql.of(connection).orElseThrow().dialect().tableOptions();
    }
  }

  void createTopics() {
    TestDatabase.broker().createTopic(type + ".events", 1);
    TestDatabase.broker().createTopic(type + ".dead-letters", 1, Map.of("retention.ms", "-1"));
  }

  private Map<String, Object> kafka() {
    return Map.of(
        "bootstrap.servers",
        TestDatabase.broker().bootstrapServers(),
        "group.id",
        type,
        "auto.offset.reset",
        "earliest",
        "fetch.max.wait.ms",
        50);
  }

  InboxConsumer.Builder consumer() {
    return InboxConsumer.builder()
        .kafka(kafka())
        .topics(type + ".events")
        .dataSource(database.pool)
        .attempts(2)
        .backoff(Duration.ofMillis(5), Duration.ofMillis(50))
        .handler((connection, message) -> {
          String text = message.value().replace("\"", "");
          TestDatabase.effect(connection, text);
          if (poison.contains(text)) {
            throw new IllegalStateException("poison");
          }
        });
  }

  private AutoCloseable startConsumer() {
    return start(consumer());
  }

  AutoCloseable start(InboxConsumer.Builder builder) {
    return start(builder.build());
  }

  private AutoCloseable start(InboxConsumer consumer) {
    Future<?> running = threads.submit(consumer::run);
    return () -> {
      consumer.close();
      running.get();
    };
  }

  /** The first letter of each text is its key. */
  void send(String... texts) throws SQLException {
    database.write(
        Stream.of(texts)
            .map(text -> event(text.substring(0, 1), '"' + text + '"'))
            .toArray(OutboxEvent[]::new));
    try (OutboxRelay relay = database.relay().start()) {
      Wait.require(
          "the relay",
          TestDatabase.PATIENCE,
          () -> database.admin.outbox("outbox").status().waiting() == 0);
    }
  }

  void awaitSettled(int effects, int deadLetters) {
    Wait.require(
        "%d effects and %d dead letters".formatted(effects, deadLetters),
        TestDatabase.PATIENCE,
        () ->
            database.effects().size() == effects
                && database.admin.inbox().undelivered() == deadLetters);
  }
}
