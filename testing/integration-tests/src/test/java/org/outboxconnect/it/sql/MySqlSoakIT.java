package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxException;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.testing.RequiredTool;

/**
 * Three writers, two relay processes and a consumer on MySQL, under seeded faults. {@code
 * -Dsoak.seed} and {@code -Dsoak.faults} change the plan.
 */
@Tag("soak")
@RequiredTool("mysqld")
@Timeout(3600)
class MySqlSoakIT {

  private static final int ACCOUNTS = 50;

  private enum Fault {
    KILL_RELAY,
    FREEZE_RELAY,
    KILL_SERVER,
    RESTART_SERVER,
    KILL_CONNECTIONS,
    REVOKE_LEASES,
    KILL_BROKER
  }

  @AutoClose private final WorkFolder folder = WorkFolder.create();
  @AutoClose private final KafkaBroker broker = KafkaBroker.start(folder);
  @AutoClose private final SqlDatabaseServer server = SqlDatabaseServer.start(SqlProduct.MYSQL);
  @AutoClose private final TestDatabase database = new TestDatabase(server).installed();

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final ChildProcess[] relays = new ChildProcess[2];
  private final CountDownLatch done = new CountDownLatch(1);

  @AfterEach
  void killRelays() {
    Stream.of(relays).filter(Objects::nonNull).forEach(ChildProcess::kill);
  }

  @Test
  void should_publish_and_apply_exactly_the_committed_events_in_order() throws Exception {
    database.run("CREATE TABLE accounts (id INT PRIMARY KEY, n INT)");
    IntStream.range(0, ACCOUNTS)
        .forEach(id -> database.run("INSERT INTO accounts VALUES (%d, 0)".formatted(id)));
    broker.createTopic("account.events", 3);
    broker.createTopic("soak.dead-letters", 1, Map.of("retention.ms", "-1"));
    startRelay(0);
    startRelay(1);
    List<Future<Void>> writers =
        IntStream.range(0, 3)
            .mapToObj(seed -> threads.submit(() -> write(new Random(seed))))
            .toList();
    try (InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(Map.of("bootstrap.servers", broker.bootstrapServers(), "group.id", "soak"))
            .topics("account.events")
            .dataSource(database.pool)
            .handler((connection, message) ->
                TestDatabase.effect(connection, message.key() + " " + message.value()))
            .build()) {
      Future<?> consuming = threads.submit(consumer::run);
      Map<Fault, Integer> injected = new TreeMap<>();
      Random random = new Random(Long.getLong("soak.seed", 1));
      for (int i = 0; i < Integer.getInteger("soak.faults", 100); i++) {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        awaitProgress();
        inject(fault, random.nextInt(relays.length));
        injected.merge(fault, 1, Integer::sum);
      }
      done.countDown();
      for (Future<Void> writer : writers) {
        writer.get();
      }
      verify(consuming, injected);
    }
  }

  /** Each tenth transaction rolls back, with an event that must never appear. */
  private Void write(Random random) throws InterruptedException {
    OutboxWriter writer = OutboxWriter.builder().build();
    while (!done.await(10, TimeUnit.MILLISECONDS)) {
      int id = random.nextInt(ACCOUNTS);
      boolean commits = random.nextInt(10) > 0;
      try (Connection connection = database.pool.getConnection()) {
        connection.setAutoCommit(false);
        Sql sql = Sql.of(connection).orElseThrow();
        sql.update("UPDATE accounts SET n = n + 1 WHERE id = ?", id);
        writer.append(
            connection,
            OutboxEvent.of(
                "account",
                "" + id,
                "Counted",
                commits
                    ? "" + sql.number("SELECT n FROM accounts WHERE id = ?", id).orElseThrow()
                    : "-1"));
        if (commits) {
          connection.commit();
        }
      } catch (SQLException | OutboxException outage) {
        // The account's row shows whether it has committed.
      }
    }
    return null;
  }

  private void inject(Fault fault, int relay) throws Exception {
    switch (fault) {
      case KILL_RELAY -> {
        assertThat(relays[relay].isAlive()).isTrue();
        relays[relay].kill();
        startRelay(relay);
      }
      case FREEZE_RELAY -> {
        signal("-STOP", relay);
        Wait.require(
            "the take-over",
            TestDatabase.PATIENCE,
            () ->
                database
                    .admin
                    .outbox("outbox")
                    .status()
                    .instances()
                    .equals(List.of(new RelayStatus.Instance("relay-" + (1 - relay), 64))));
        signal("-CONT", relay);
      }
      case KILL_SERVER, RESTART_SERVER -> {
        (fault == Fault.KILL_SERVER ? (Runnable) server::kill : (Runnable) server::stop).run();
        assertThatThrownBy(() -> server.connect(database.name)).isInstanceOf(SQLException.class);
        server.start();
      }
      case KILL_CONNECTIONS, REVOKE_LEASES -> {
        try (Connection connection = server.connect("mysql")) {
          Sql sql = Sql.of(connection).orElseThrow();
          List<String> statements =
              fault == Fault.REVOKE_LEASES
                  ? sql.query(
                      "SELECT session_id FROM %s.outbox_relay".formatted(database.name),
                      row ->
                          "DELETE FROM %s.outbox_relay WHERE session_id = '%s'"
                              .formatted(database.name, row.getString(1)))
                  : sql.query(
                      "SELECT id FROM information_schema.processlist WHERE db = ?",
                      row -> "KILL " + row.getLong(1),
                      database.name);
          assertThat(statements).isNotEmpty();
          statements.forEach(statement -> {
            var _ = catchThrowable(() -> sql.update(statement));
          });
        }
      }
      case KILL_BROKER -> {
        broker.kill();
        assertThat(broker.alive()).isFalse();
        broker.start();
      }
    }
  }

  private void signal(String signal, int relay) throws Exception {
    assertThat(
            new ProcessBuilder("kill", signal, Long.toString(relays[relay].pid()))
                .start()
                .waitFor())
        .isZero();
  }

  private void startRelay(int number) throws IOException {
    String arguments =
        "relay --instance relay-%d --set session.timeout.ms=3000 --bootstrap-server %s --url %s?user=%s"
            .formatted(number, broker.bootstrapServers(), database.url(), SqlDatabaseServer.USER);
    relays[number] =
        ChildProcess.start(
            "relay",
            Tools.command(Tools.withDriver(Tools.OUTBOXCTL, SqlProduct.MYSQL), arguments),
            Map.of("OUTBOX_STORE_PASSWORD", SqlDatabaseServer.PASSWORD),
            folder.path(),
            folder.log("relay-" + number));
  }

  /** Each fault hits relays that are publishing new events. */
  private void awaitProgress() {
    long[] target = {Long.MAX_VALUE};
    Wait.require(
        "new events to be published",
        TestDatabase.PATIENCE.multipliedBy(2),
        () -> {
          try (Connection connection = server.connect(database.name)) {
            Sql sql = Sql.of(connection).orElseThrow();
            long last = sql.number("SELECT MAX(position) FROM outbox").orElse(0L);
            target[0] = Math.min(target[0], last + 20);
            return sql.number("SELECT MIN(position) FROM outbox WHERE published_at IS NULL")
                    .orElse(last)
                > target[0];
          }
        });
  }

  private void verify(Future<?> consuming, Map<Fault, Integer> injected) throws Exception {
    Map<String, List<Integer>> expected =
        byAccount(database.texts("SELECT CONCAT(id, ' ', n) FROM accounts").stream());
    expected.replaceAll((id, count) -> IntStream.rangeClosed(1, count.get(0)).boxed().toList());
    int events = expected.values().stream().mapToInt(List::size).sum();
    try (TopicReader reader = new TopicReader(broker.bootstrapServers(), "account.events")) {
      List<String> records =
          reader.awaitFirsts(expected).stream()
              .map(record -> TopicReader.key(record) + " " + TopicReader.value(record))
              .toList();
      assertThat(byAccount(records.stream().distinct())).isEqualTo(expected);
      Wait.require(
          "the consumer",
          TestDatabase.PATIENCE.multipliedBy(3),
          () -> consuming.isDone() || database.effects().size() >= events);
      assertThat(consuming).isNotDone();
      assertThat(byAccount(database.effects().stream())).isEqualTo(expected);
      System.out.printf("%s: %d events in %d records%n", injected, events, records.size());
    }
  }

  private static Map<String, List<Integer>> byAccount(Stream<String> pairs) {
    return pairs
        .map(pair -> pair.split(" ", 2))
        .collect(
            Collectors.groupingBy(
                pair -> pair[0],
                Collectors.mapping(pair -> Integer.valueOf(pair[1]), Collectors.toList())));
  }
}
