package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxDatabase;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.FreePorts;
import org.postgresql.ds.PGSimpleDataSource;

/** Pruning against a real broker, and what happens without asking it. */
@Tag("extended")
class InboxPrunerIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.withInbox("pruner");

  private static final Duration WEEK = Duration.ofDays(7);
  private static final Map<String, String> A_MONTH =
      Map.of("retention.ms", Long.toString(Duration.ofDays(30).toMillis()));
  private static final Map<String, String> FOR_EVER = Map.of("retention.ms", "-1");
  private static final Map<String, String> TWO_DAYS =
      Map.of("retention.ms", "86400000", "segment.ms", "86400000");
  private static final String DOUBLE = "SELECT count(*) - count(DISTINCT id) FROM effects";

  private static KafkaBroker broker;
  private static int topics;

  @BeforeAll
  static void start() throws SQLException {
    broker = stack.broker();
    database.execute(Shipping.EFFECTS);
  }

  @BeforeEach
  void empty() throws SQLException {
    database.execute("TRUNCATE inbox, effects");
  }

  /** Inbox a week, topic a month, offsets gone, reset to earliest. */
  @Test
  void should_apply_a_message_once_when_the_topic_keeps_it_for_longer_than_the_inbox()
      throws Exception {
    Shipping shipping = shipping(A_MONTH, "earliest");
    handleAndAge(shipping, 20, true);

    PruneReport report = prunerOf(shipping).build().prune();
    assertThat(report.refused()).isTrue();
    assertThat(Shipping.kinds(report.check()))
        .containsExactly("OFFSETS_SET_BACK", "OFFSETS_EXPIRE");
    assertThat(Shipping.messages(report.check()).toList().get(0))
        .contains(
            shipping.source().topics().iterator().next(),
            "consumer [shipping]",
            "at most 6 d (7 d minus a margin of 1 d)",
            "up to 37 d 1 h 5 min (cleanup.policy=delete, retention.ms=2592000000, segment.ms=604800000)",
            "[Hint: keep inbox rows for 38 d 1 h 5 min");
    assertThat(Shipping.messages(report.check()).toList().get(1)).contains("after 10080 minutes");

    shipping.loseOffsets();
    assertThat(Shipping.kinds(prunerOf(shipping).build().check())).contains("NO_OFFSETS");
    assertThat(shipping.applyAll(true)).as("redelivered").isEqualTo(20);
    assertThat(database.value(DOUBLE)).isEqualTo("0");
  }

  /** The control of the test above. */
  @Test
  void should_apply_all_twice_when_nobody_asks_how_long_the_topic_keeps_records() throws Exception {
    Shipping shipping = shipping(A_MONTH, "earliest");
    handleAndAge(shipping, 20, true);

    assertThat(database.value("SELECT inbox_prune(interval '7 days')")).isEqualTo("20");

    shipping.loseOffsets();
    assertThat(shipping.applyAll(true)).as("redelivered").isEqualTo(20);
    assertThat(database.value(DOUBLE)).isEqualTo("20");
  }

  /** The consumer is killed before it commits its offsets, and is down for longer than a week. */
  @Test
  void should_apply_a_message_once_when_the_consumer_was_down_for_longer_than_the_inbox_keeps()
      throws Exception {
    Shipping shipping = shipping(FOR_EVER, "none");
    shipping.send(1, Duration.ofDays(9));
    commitAtTheStart(shipping);
    handleAndAge(shipping, 20, false);

    InboxPruner pruner = prunerOf(shipping).acceptOffsetsSetBack().build();
    PruneReport report = pruner.prune();
    assertThat(Shipping.kinds(report.check())).containsExactly("GROUP_BEHIND");
    assertThat(Shipping.messages(report.check()))
        .singleElement()
        .asString()
        .contains("is at offset 1 of 21 in partition 0", "no newer records");

    assertThat(shipping.applyAll(true)).as("redelivered").isEqualTo(20);
    assertThat(database.value(DOUBLE)).isEqualTo("0");
    assertThat(pruner.prune()).extracting("deleted", "complete").containsExactly(21L, true);
  }

  /** The control of the test above. */
  @Test
  void should_apply_all_twice_when_the_inbox_is_pruned_while_the_consumer_is_down()
      throws Exception {
    Shipping shipping = shipping(FOR_EVER, "none");
    shipping.send(1, Duration.ofDays(9));
    commitAtTheStart(shipping);
    handleAndAge(shipping, 20, false);

    database.value("SELECT inbox_prune(interval '7 days')");

    assertThat(shipping.applyAll(true)).as("redelivered").isEqualTo(20);
    assertThat(database.value(DOUBLE)).isEqualTo("20");
  }

  @Test
  void should_prune_in_batches_when_the_topic_forgets_first() throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    fill(95, 8);
    fill(5, 6);
    List<String> told = new ArrayList<>();

    PruneReport report =
        prunerOf(shipping)
            .batch(40)
            .pause(Duration.ZERO)
            .listener((deleted, all, took) -> told.add(deleted + " of " + all))
            .build()
            .prune();

    assertThat(report)
        .extracting("refused", "deleted", "batches", "complete")
        .containsExactly(false, 95L, 3, true);
    assertThat(report.check().cutoff())
        .isBetween(Instant.now().minus(WEEK).minusSeconds(60), Instant.now().minus(WEEK));
    assertThat(told).containsExactly("40 of 40", "40 of 80", "15 of 95");
    assertThat(database.value("SELECT count(*) FROM inbox")).isEqualTo("5");
  }

  @Test
  void should_only_say_what_it_would_do_when_it_checks() throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    fill(10, 8);

    assertThat(prunerOf(shipping).build().check().allowed()).isTrue();
    assertThat(database.value("SELECT count(*) FROM inbox")).isEqualTo("10");
  }

  @Test
  void should_end_after_its_batch_when_another_thread_stops_it() throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    fill(100, 8);
    AtomicReference<InboxPruner> pruner = new AtomicReference<>();
    pruner.set(
        prunerOf(shipping)
            .batch(10)
            .pause(Duration.ofMinutes(5))
            .listener((deleted, all, took) -> {
              Thread stopper = new Thread(() -> pruner.get().stop());
              stopper.start();
              throw new IllegalStateException("listeners may fail");
            })
            .build());

    assertThat(pruner.get().prune())
        .extracting("deleted", "batches", "complete")
        .containsExactly(10L, 1, false);
    assertThat(pruner.get().prune())
        .extracting("refused", "deleted", "complete")
        .containsExactly(false, 0L, false);
  }

  @Test
  void should_prune_an_inbox_by_days_from_a_pool_that_hands_out_open_transactions()
      throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    HikariConfig config = new HikariConfig();
    PGSimpleDataSource source = database.dataSource();
    source.setCurrentSchema("by_days");
    config.setDataSource(source);
    config.setAutoCommit(false);
    config.setMaximumPoolSize(1);
    config.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
    database.execute("CREATE SCHEMA by_days");
    try (HikariDataSource pool = new HikariDataSource(config)) {
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(true);
        SchemaScripts.INBOX.apply(connection);
      }
      database.execute("SELECT by_days.inbox_create_partitioned(0)");
      database.execute(
          "SELECT by_days.inbox_create_partitions(0, (now() AT TIME ZONE 'UTC' - interval '9 days')::date)");
      database.execute(
          "INSERT INTO by_days.inbox SELECT 'shipping',"
              + " overlay(by_days.inbox_first_id(now() - interval '9 days')::text PLACING lpad(n::text, 4, '0') FROM 33)::uuid,"
              + " now() - interval '8 days' FROM generate_series(1, 30) AS n");

      assertThat(prunerOf(shipping).dataSource(pool).batch(10).build().prune())
          .extracting("deleted", "batches", "complete")
          .containsExactly(30L, 1, true);
    }
  }

  @Test
  void should_name_everything_that_it_can_not_find() throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    fill(1, 8);
    database.execute("INSERT INTO inbox VALUES ('billing', gen_random_uuid())");
    InboxSource missing =
        InboxSource.of(Shipping.NAME, shipping.settings(), "no-such-topic", "nor.this");

    PruneCheck check = prunerOf(shipping).source(missing).build().check();

    assertThat(Shipping.kinds(check))
        .containsExactly("CONSUMER_UNKNOWN", "TOPIC_MISSING", "TOPIC_MISSING");
    assertThat(Shipping.messages(check).toList().get(0))
        .contains("consumer [billing]", "not among the sources [shipping]");
    assertThat(Shipping.messages(check).toList().get(1)).startsWith("Topic [no-such-topic]");
  }

  @Test
  void should_delete_nothing_and_name_no_secret_when_kafka_does_not_answer() throws Exception {
    fill(1, 8);
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + FreePorts.next(),
            "default.api.timeout.ms",
            "200",
            "request.timeout.ms",
            "100",
            "reconnect.backoff.ms",
            "300",
            "group.id",
            "shipping");
    PruneReport report =
        InboxPruner.builder()
            .dataSource(database.dataSource())
            .kafka(settings)
            .source(InboxSource.of(Shipping.NAME, settings, "orders"))
            .keep(WEEK)
            .build()
            .prune();

    assertThat(Shipping.kinds(report.check())).containsExactly("KAFKA_UNREADABLE");
    assertThat(Shipping.messages(report.check()))
        .singleElement()
        .asString()
        .contains("from Kafka: TimeoutException", "DESCRIBE_CONFIGS")
        .doesNotContain("127.0.0.1");
    assertThat(database.value("SELECT count(*) FROM inbox")).isEqualTo("1");
  }

  @Test
  void should_fail_when_the_migrations_have_not_been_run() throws Exception {
    Shipping shipping = shipping(TWO_DAYS, "earliest");
    PGSimpleDataSource elsewhere = database.dataSource();
    elsewhere.setCurrentSchema("pg_catalog");

    assertThatThrownBy(() -> prunerOf(shipping).dataSource(elsewhere).build().prune())
        .isInstanceOf(SQLException.class)
        .hasMessageContaining("inbox");
  }

  private static Shipping shipping(Map<String, String> topicSettings, String reset) {
    String topic = "pruned." + topics++;
    broker.createTopic(topic, 1, topicSettings);
    return new Shipping(broker.bootstrapServers(), database.dataSource(), topic, reset);
  }

  private static InboxPruner.Builder prunerOf(Shipping shipping) {
    return InboxPruner.builder()
        .dataSource(database.dataSource())
        .kafka(shipping.settings())
        .source(shipping.source())
        .keep(WEEK);
  }

  /** Handles messages, and lets eight days pass. */
  private static void handleAndAge(Shipping shipping, int messages, boolean commitOffsets)
      throws Exception {
    shipping.send(messages, Duration.ofDays(8));
    assertThat(shipping.applyAll(commitOffsets)).isEqualTo(messages);
    database.execute("UPDATE inbox SET received_at = now() - interval '8 days'");
    assertThat(
            database.value(
                "SELECT count(*) FROM inbox WHERE received_at < now() - interval '7 days'"))
        .isNotEqualTo("0");
  }

  /** A first commit, as the reset is none: with one record that was handled. */
  private static void commitAtTheStart(Shipping shipping) throws Exception {
    shipping.startAtTheBeginning();
    assertThat(shipping.applyAll(true)).isEqualTo(1);
  }

  private static void fill(int messages, int daysAgo) throws SQLException {
    database.execute(
        "INSERT INTO inbox SELECT 'shipping', gen_random_uuid(), now() - interval '%d days'"
                .formatted(daysAgo)
            + " FROM generate_series(1, %d)".formatted(messages));
  }
}
