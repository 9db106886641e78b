package org.outboxconnect.operations.internal.undelivered;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

/** One command resolves the events of a bad deploy, under each relay. */
@Tag("extended")
class RepairByCauseIT {

  /** Half of them are in one aggregate, and the others in aggregates of four. */
  private static final int EVENTS = Integer.getInteger("outbox.repair.events", 4_000);

  private static final Duration PATIENCE = Duration.ofSeconds(90 + EVENTS / 500);

  enum Relay {
    CDC("outbox-cdc.json", "transforms.guard.", "RecordTooLargeException"),
    POLLING("outbox-polling.json", "", "refused");

    final String preset;
    final String rules;
    final String tooLarge;

    Relay(String preset, String rules, String tooLarge) {
      this.preset = preset;
      this.rules = rules;
      this.tooLarge = tooLarge;
    }
  }

  @RegisterExtension final Installation shop = new Installation();

  private void start(Relay relay) throws Exception {
    shop.installSchema();
    if (relay == Relay.POLLING) {
      shop.run(
          "SELECT pg_drop_replication_slot('outbox')",
          "DROP PUBLICATION outbox",
          "SELECT outbox_set_relay('polling')");
    }
    shop.start(
        shop.connector(relay.preset)
            .with(relay.rules + "aggregate.types", shop.name())
            .with("producer.override.compression.type", "gzip"));
    shop.await("SELECT upper(relay) = '%s' FROM outbox_status".formatted(relay));
  }

  private Ctl.Result ctl(String arguments) {
    return shop.ctl().run(arguments.split(" "));
  }

  @ParameterizedTest
  @EnumSource
  @Timeout(3_600)
  void should_correct_a_wrong_aggregate_type_in_order_beside_a_writer(
      Relay relay, @TempDir Path folder) throws Exception {
    Installation.broker().createTopic(shop.topic(), 1, Map.of());
    start(relay);
    shop.run(
        "SELECT outbox_append('another_mistake', 'a', 'Placed', '1'::jsonb)",
        """
        SELECT count(outbox_append('ordr', CASE n %% 2 WHEN 0 THEN 'busy' ELSE (n / 8)::text END, 'Placed',
          to_jsonb(CASE n %% 2 WHEN 0 THEN n ELSE n %% 8 END / 2 + 1))) FROM generate_series(0, %d) AS n
        """
            .formatted(EVENTS - 1));
    String isStuck =
        relay == Relay.CDC
            ? "SELECT count(*) > %d FROM outbox_held".formatted(EVENTS)
            : "SELECT count(*) >= least(10000, %d) FROM outbox_parked".formatted(EVENTS / 8 + 2);
    Wait.require("the events to be held", PATIENCE, () -> shop.texts(isStuck).contains("t"));
    AtomicBoolean isWriting = new AtomicBoolean(true);
    FutureTask<Integer> writer = new FutureTask<>(() -> write(isWriting));
    new Thread(writer).start();

    long start = System.nanoTime();
    try {
      Path log = folder.resolve("log");
      String command =
          "parked retry -y --aggregate-type ordr --include-waiting --set aggregate_type="
              + shop.name();
      int code =
          shop.ctl().with("JAVA_TOOL_OPTIONS", "-Xmx48m").start(log, command.split(" ")).waitFor();
      assertThat(Files.readString(log)).contains("Events changed: " + EVENTS);
      assertThat(code).isZero();
      System.out.printf(
          "%s: corrected %d events in %d ms%n",
          relay, EVENTS, (System.nanoTime() - start) / 1_000_000);
      awaitInOrder(EVENTS);
      System.out.printf(
          "%s: delivered them after %d ms%n", relay, (System.nanoTime() - start) / 1_000_000);
    } finally {
      isWriting.set(false);
    }

    assertThat(writer.get()).isPositive();
    awaitInOrder(EVENTS + writer.get());
    assertThat(ctl("parked list --group -o json").json().findValuesAsText("aggregate_type"))
        .containsExactly("another_mistake");
  }

  private int write(AtomicBoolean isWriting) throws SQLException {
    int written = 0;
    try (Connection connection = shop.dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      while (isWriting.get()) {
        statement.execute(
            "SELECT pg_sleep(0.01), outbox_append('%s', 'live', 'Placed', to_jsonb(%d))"
                .formatted(shop.name(), ++written));
      }
    }
    return written;
  }

  /** The payloads of each aggregate count from 1. Duplicates are allowed. */
  private void awaitInOrder(int events) {
    Map<String, Integer> last = new HashMap<>();
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            Installation.broker().bootstrapServers(),
            "auto.offset.reset",
            "earliest",
            "max.poll.records",
            100_000);
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(shop.topic(), 0)));
      Wait.require(
          events + " events",
          PATIENCE,
          () -> {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
              int number = Integer.parseInt(record.value());
              assertThat(number)
                  .as(record.key())
                  .isLessThanOrEqualTo(last.getOrDefault(record.key(), 0) + 1);
              last.merge(record.key(), number, Math::max);
            }
            return last.values().stream().mapToInt(Integer::intValue).sum() >= events;
          });
    }
  }

  @Test
  void should_keep_the_order_when_the_polling_relay_reads_a_correction_from_its_middle()
      throws Exception {
    Installation.broker().createTopic(shop.topic(), 1, Map.of());
    start(Relay.POLLING);
    // An open transaction keeps the waiting events in the range that each poll reads.
    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      open.setAutoCommit(false);
      statement.execute("SELECT outbox_append('open', 'a', 'Placed', '1'::jsonb)");
      shop.run(
          "SELECT outbox_append('ordr', (n / 4)::text, 'Placed', to_jsonb(n % 4 + 1)) FROM generate_series(0, 3999) AS n");
      shop.await("SELECT count(DISTINCT aggregate_id) = 1000 FROM outbox_parked");
      shop.run(
          "SELECT outbox_append('ordr', n::text, 'Placed', '5'::jsonb) FROM generate_series(0, 999) AS n");

      ctl("parked retry -y --all --include-waiting --set aggregate_type=" + shop.name()).exits(0);

      awaitInOrder(5_000);
    }
  }

  @Test
  void should_select_a_polled_event_by_its_current_reason_and_keep_those_that_nothing_blocks()
      throws Exception {
    start(Relay.POLLING);
    shop.run("SELECT outbox_append('ordr', 'a', 'Placed', '1'::jsonb)");
    shop.await("SELECT parked_events = 1 FROM outbox_status");
    ctl("parked retry -y --all --set aggregate_type=oder").exits(0);
    shop.await("SELECT state = 'parked' AND aggregate_type = 'oder' FROM outbox_parked");
    shop.run("SELECT outbox_append('other', 'a', 'Placed', '1'::jsonb)");
    shop.await("SELECT parked_events = 2 FROM outbox_status");
    shop.rest().stop(shop.name());
    shop.await(
        "SELECT count(*) = 0 FROM pg_locks JOIN pg_database ON oid = database WHERE locktype = 'advisory' AND datname = current_database()");
    shop.run(
        "SELECT outbox_append('oder', id, 'Placed', '2'::jsonb) FROM unnest('{a,b}'::text[]) AS id");
    String waiting =
        shop.texts("SELECT id FROM outbox WHERE aggregate_id = 'a' AND payload = '2'").get(0);

    assertThat(ctl("parked show " + waiting).exits(0).out()).contains("oder");
    assertThat(ctl("parked retry -y --reason typo").exits(0).text())
        .contains("aggregate-type-not-listed");
    ctl("parked retry -y --set aggregate_type=order " + waiting).exits(1);
    String discard = "parked discard -y --include-waiting --reason aggregate-type-not-listed";
    assertThat(ctl(discard + " --max-bytes 1").exits(1).err()).contains("several");
    ctl(discard).exits(0);

    assertThat(shop.texts("SELECT aggregate_id FROM outbox WHERE published_at IS NULL"))
        .containsExactly("b");
  }

  @Test
  void should_discard_held_events_that_the_relay_locks_in_another_order() throws Exception {
    start(Relay.CDC);
    // The command is to detect the deadlock, after it has formed.
    shop.run(
        "ALTER DATABASE \"%s\" SET deadlock_timeout = '3s'"
            .formatted(shop.texts("SELECT current_database()").get(0)),
        "SELECT outbox_write('ordr', 'a', 'Placed', to_jsonb(n)) FROM generate_series(1, 2) AS n");
    shop.await("SELECT count(*) = 2 FROM outbox_held");
    FutureTask<Ctl.Result> discard =
        new FutureTask<>(() -> ctl("parked discard -y --all --include-waiting"));
    try (Connection relay = shop.dataSource().getConnection();
        Statement statement = relay.createStatement()) {
      relay.setAutoCommit(false);
      statement.execute(
          "SET deadlock_timeout = '1min'; UPDATE outbox_held_slots SET added = added + 2");
      new Thread(discard).start();
      shop.await(
          "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%discard_pending%'");
      statement.execute("UPDATE outbox_held SET last_at = now()");
      shop.await(
          "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%discard_pending%'");
      relay.commit();
    }

    discard.get().exits(0);
    assertThat(shop.texts("SELECT event_id FROM outbox_held")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void should_discard_what_is_too_large_with_gzip_and_deliver_a_larger_event_that_fits(Relay relay)
      throws Exception {
    Installation.broker().createTopic(shop.topic(), 1, Map.of("max.message.bytes", "10000"));
    start(relay);
    shop.run(
        """
        SELECT outbox_append('%s', (n %% 20)::text, 'Placed', to_jsonb(CASE n WHEN 101 THEN repeat('x', 90000) WHEN 121 THEN 'small'
          ELSE (SELECT string_agg(md5(n || ' ' || part), '') FROM generate_series(1, 1000 - n) AS part) END))
        FROM generate_series(1, 202) AS n
        """
            .formatted(shop.name()));
    if (relay == Relay.CDC) {
      shop.await("SELECT count(*) = 202 AND bool_or(holds_topic) FROM outbox_held");
      assertThat(ctl("status").exits(1).out())
          .contains("for topic \"%s\" are held".formatted(shop.topic()));
      assertThat(ctl("parked list --group").out()).containsPattern(" 2 +200 +(true|yes)");
    } else {
      shop.await("SELECT parked_events = 20 FROM outbox_status");
      assertThat(ctl("parked list --group").out()).containsPattern(" 20 +182 ");
    }
    String discard = "parked discard -y --include-waiting --reason " + relay.tooLarge;
    assertThat(ctl(discard).exits(1).err()).contains("--max-bytes");
    assertThat(ctl(discard + " --dry-run --max-bytes 10 --compression gzip").text())
        .contains(relay == Relay.CDC ? "accepts 10000 bytes" : "cannot be verified");

    assertThat(ctl(discard + " --max-bytes 10000 --compression gzip").exits(0).out())
        .contains("Events changed: 200");

    assertThat(shop.records(shop.topic(), 2))
        .extracting(record -> record.value().length())
        .containsExactly(90_002, 7);
    shop.await("SELECT parked_events = 0 AND problem IS NULL FROM outbox_status");
  }
}
