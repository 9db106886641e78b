package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxDatabase;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A large inbox is pruned while consumers are at work, and none of them waits for it. The large one
 * takes about half an hour and 40 GB of disk: {@code mvn verify -Psoak -pl libraries/client -am
 * -Dit.test=PruneUnderLoadIT -Dfailsafe.failIfNoSpecifiedTests=false}
 */
@Tag("extended")
class PruneUnderLoadIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("pruned");

  private static final String PRUNER = "pruner";
  private static final String TOPIC = "pruned-under-load";
  private static final int CHUNK = 1_000_000;
  private static final int SHARE_OF_YOUNG = 10;
  private static final long LOOK_NANOS = 2_000_000;

  // Ids of version 7 with their number in them, handled a second after they were made.
  private static final String SEED =
      """
      INSERT INTO inbox SELECT 'shipping',
        (lpad(to_hex((extract(epoch FROM made) * 1000)::bigint), 12, '0') || '7000' || '8' || lpad(to_hex(n), 15, '0'))::uuid,
        made + interval '1 second'
      FROM generate_series(%d, %d) AS n,
        LATERAL (SELECT now() - interval '%d hours' + n * (interval '%d hours' / %d)) AS id (made)\
      """;

  private static KafkaBroker broker;

  @BeforeAll
  static void start() {
    broker = stack.broker();
    broker.createTopic(TOPIC, 1, Map.of("retention.ms", "3600000", "segment.ms", "3600000"));
  }

  @BeforeEach
  void create() throws SQLException {
    database.execute("DROP SCHEMA IF EXISTS inboxes CASCADE");
    database.execute("CREATE SCHEMA inboxes");
    try (Connection connection = source("migrations").getConnection()) {
      SchemaScripts.INBOX.apply(connection);
    }
  }

  @ParameterizedTest(name = "by days: {0}")
  @ValueSource(booleans = {false, true})
  void should_make_no_consumer_wait_when_100_000_messages_are_pruned(boolean byDays)
      throws Exception {
    prune(100_000, byDays, Duration.ofSeconds(1), Duration.ofMillis(10));
  }

  @Tag("soak")
  @ParameterizedTest(name = "by days: {0}")
  @ValueSource(booleans = {false, true})
  void should_make_no_consumer_wait_when_30_000_000_messages_are_pruned(boolean byDays)
      throws Exception {
    prune(30_000_000, byDays, Duration.ofMinutes(1), Duration.ofMillis(50));
  }

  /** The control: both ways to see a wait see one when somebody prunes what can come again. */
  @Test
  void should_see_a_consumer_wait_when_all_is_deleted_at_once() throws Exception {
    seed(1, 1000, 200, 100, 1000);
    try (Connection pruner = source(PRUNER).getConnection();
        Connection watcher = source("watcher").getConnection();
        Connection consumer = source(ConsumerLoad.NAME).getConnection()) {
      pruner.setAutoCommit(false);
      execute(pruner, "DELETE FROM inbox");
      execute(consumer, "SET lock_timeout = '10s'");
      CompletableFuture<Void> waiting =
          InBackground.run(
              "repeat",
              () ->
                  execute(
                      consumer,
                      "INSERT INTO inbox (consumer, message_id)"
                          + " SELECT consumer, message_id FROM inbox LIMIT 1 ON CONFLICT DO NOTHING"));

      Awaitility.await()
          .until(() -> !ConsumerLoad.blockedBy(watcher, PRUNER).isEmpty() || waiting.isDone());
      assertThat(ConsumerLoad.blockedBy(watcher, PRUNER)).hasSize(1);
      pruner.commit();
      waiting.get(1, TimeUnit.MINUTES);
    }
  }

  private static void prune(int old, boolean byDays, Duration quiet, Duration pause)
      throws Exception {
    int young = old / SHARE_OF_YOUNG;
    if (byDays) {
      query("SELECT inbox_create_partitioned(1)");
      query("SELECT inbox_create_partitions(16, (now() - interval '15 days')::date)");
    }
    seed(1, old, 14 * 24, 6 * 24, old); // from 14 to 8 days ago
    seed(old + 1, old + young, 24, 12, old + young);
    query("ANALYZE inbox");
    PruneReport report;
    long received;
    try (Connection watcher = source("watcher").getConnection();
        ConsumerLoad load = ConsumerLoad.start(source(ConsumerLoad.NAME))) {
      long until = System.nanoTime() + quiet.toNanos();
      Awaitility.await().atMost(quiet.plusMinutes(1)).until(() -> System.nanoTime() > until);
      print(byDays, "without pruning: " + load.latencies());

      long began = System.nanoTime();
      CompletableFuture<PruneReport> pruning =
          InBackground.call("pruner", () -> pruner(pause).prune());
      List<String> waits = watch(watcher, pruning);
      report = pruning.get();
      print(byDays, "while pruning: " + load.latencies());
      print(byDays, figures(report, Duration.ofNanos(System.nanoTime() - began)));
      assertThat(waits).as("consumers that waited for the pruner").isEmpty();
      load.stop();
      received = load.committed();
    }
    assertThat(report)
        .extracting("refused", "deleted", "complete")
        .containsExactly(false, (long) old, true);
    assertThat(query("SELECT count(*) FROM inbox WHERE received_at < now() - interval '7 days'"))
        .isEqualTo("0");
    assertThat(received).isPositive();
    assertThat(Long.parseLong(query("SELECT count(*) FROM inbox")))
        .isBetween(young + received, young + received + 4); // and the first repeat of each consumer
  }

  private static InboxPruner pruner(Duration pause) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", broker.bootstrapServers(), "group.id", TOPIC);
    return InboxPruner.builder()
        .dataSource(source(PRUNER))
        .kafka(settings)
        .source(InboxSource.of(Shipping.NAME, settings, TOPIC))
        .keep(Duration.ofDays(7))
        .pause(pause)
        .build();
  }

  private static List<String> watch(Connection watcher, CompletableFuture<?> pruning)
      throws SQLException {
    List<String> waits = new ArrayList<>();
    int looks = 0;
    while (!pruning.isDone()) {
      waits.addAll(ConsumerLoad.blockedBy(watcher, PRUNER));
      looks++;
      LockSupport.parkNanos(LOOK_NANOS);
    }
    assertThat(looks).isGreaterThan(10);
    return waits;
  }

  private static void seed(int from, int to, int hoursAgo, int overHours, int count)
      throws SQLException {
    for (int first = from; first <= to; first += CHUNK) {
      int last = Math.min(to, first + CHUNK - 1);
      try (Connection connection = source("seed").getConnection()) {
        execute(connection, SEED.formatted(first, last, hoursAgo, overHours, count));
      }
    }
  }

  private static String figures(PruneReport report, Duration took) {
    return "%d messages in %d batches, %d s, %d messages/s"
        .formatted(
            report.deleted(),
            report.batches(),
            took.toSeconds(),
            report.deleted() * 1000 / Math.max(1, took.toMillis()));
  }

  private static void print(boolean byDays, String text) {
    System.out.printf("[prune] %s: %s%n", byDays ? "inbox by days" : "plain inbox", text);
  }

  private static PGSimpleDataSource source(String name) {
    PGSimpleDataSource source = database.dataSource();
    source.setApplicationName(name);
    source.setCurrentSchema("inboxes");
    return source;
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static String query(String sql) throws SQLException {
    try (Connection connection = source("test").getConnection();
        var statement = connection.createStatement()) {
      boolean rows = statement.execute(sql);
      if (!rows) {
        return "";
      }
      try (var result = statement.getResultSet()) {
        result.next();
        return result.getString(1);
      }
    }
  }
}
