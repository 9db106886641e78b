package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.stack.process.Wait;

/** Servers that go and come back, which is the fault of no record. */
@Tag("extended")
class OutageIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @RegisterExtension final CapturedLog log = new CapturedLog();

  @AutoClose private final Scene scene = new Scene(stack, 2);
  private final List<String> trouble = new CopyOnWriteArrayList<>();
  private final AtomicInteger handledLate = new AtomicInteger();
  private final List<String> failed = new CopyOnWriteArrayList<>();
  private final InboxListener listener =
      new InboxListener() {
        @Override
        public void databaseTrouble(int failures, Throwable failure) {
          trouble.add(Failures.describe(failure));
        }

        @Override
        public void attemptFailed(RecordPosition position, int attempt, Throwable failure) {
          failed.add(Failures.describe(failure));
        }
      };

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_go_on_and_blame_no_record_when_the_database_is_killed_during_work(boolean pooled)
      throws SQLException {
    try (HikariDataSource pool = new HikariDataSource(poolOf(stack.dataSource()))) {
      sendNumbers(400);
      InboxConsumer.Builder builder =
          builder().dataSource(pooled ? pool : stack.dataSource()).attempts(1);
      if (pooled) { // as with Spring
        builder.transactions(new FrameworkRunner(pool));
      }
      RunningConsumer running = scene.start(builder);
      scene.awaitEffects(20);
      stack.postgres().kill();
      Wait.require("trouble", Scene.PATIENCE, () -> !trouble.isEmpty());
      stack.postgres().start();

      scene.awaitCommitted(400);
      running.close();
      assertAppliedOnceInOrder(400);
      assertThat(failed).isEmpty();
      assertThat(scene.parked()).isEmpty();
    }
  }

  /** As an instance does that has lost its partition and is still at work. */
  @Test
  void should_wait_for_another_transaction_when_the_role_has_a_lock_timeout() throws SQLException {
    HikariConfig impatient = poolOf(stack.dataSource());
    impatient.setConnectionInitSql("SET lock_timeout = '100ms'");
    UUID id = scene.send("a", "1");
    scene.flush();
    try (HikariDataSource pool = new HikariDataSource(impatient);
        Connection other = stack.dataSource().getConnection()) {
      other.setAutoCommit(false);
      Inbox.forConsumer(scene.name()).record(other, id);
      RunningConsumer running = scene.start(builder().dataSource(pool).attempts(1));
      Wait.require(
          "trouble", Scene.PATIENCE, () -> trouble.stream().anyMatch(it -> it.contains("55P03")));
      other.rollback();

      scene.awaitCommitted(1);
      running.close();
    }
    assertThat(scene.effects()).containsExactly("1");
    assertThat(failed).isEmpty();
  }

  @Test
  void should_repeat_the_batch_when_the_connection_is_ended_from_outside() throws SQLException {
    sendNumbers(300);
    scene.start(builder().attempts(1));
    scene.awaitEffects(20);
    Wait.require(
        "a connection that was ended",
        Scene.PATIENCE,
        () -> {
          stack.query(
              "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                  + " WHERE query LIKE '%pg_sleep(0.005)%' AND pid <> pg_backend_pid()");
          return !trouble.isEmpty();
        });

    scene.awaitCommitted(300);
    assertAppliedOnceInOrder(300);
    assertThat(failed).isEmpty();
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_wait_for_a_broker_that_is_killed_during_work_or_down_at_the_start() {
    sendNumbers(400);
    scene.start(builder());
    scene.awaitEffects(20);
    stack.broker().kill();
    try {
      scene.start(late("patient", "classic"));
      for (RunningConsumer closed :
          List.of(
              scene.start(late("closed", "classic")),
              scene.start(late("closed-too", "consumer")))) {
        Wait.require(
            "three warnings",
            Scene.PATIENCE,
            () ->
                log.lines().stream()
                        .filter(line -> line.contains("is waiting for a Kafka broker"))
                        .count()
                    >= 3);
        assertThat(CompletableFuture.runAsync(closed::close))
            .succeedsWithin(Duration.ofSeconds(15));
        assertThat(closed.failure()).isNull();
      }
    } finally {
      stack.broker().start();
    }
    Wait.require("the late consumer", Scene.PATIENCE, () -> handledLate.get() == 400);

    scene.awaitCommitted(400);
    assertAppliedOnceInOrder(400);
    assertThat(failed).isEmpty();
  }

  private InboxConsumer.Builder late(String name, String protocol) {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.id", scene.name() + "-" + name);
    kafka.put("group.protocol", protocol);
    return scene
        .builder()
        .kafka(kafka)
        .deadLetterTopic(scene.deadLetterTopic())
        .handler((connection, message) -> handledLate.incrementAndGet());
  }

  private InboxConsumer.Builder builder() {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("max.poll.records", 20);
    return scene
        .builder()
        .dataSource(stack.dataSource())
        .kafka(kafka)
        .listener(listener)
        .handler(this::withASecondStatement);
  }

  private void sendNumbers(int number) {
    IntStream.range(0, number).forEach(i -> scene.send("key-" + i % 5, "" + i));
    scene.flush();
  }

  /** So that batches take a while and break in the middle. */
  private void withASecondStatement(Connection connection, InboxMessage message)
      throws SQLException {
    scene.effect(connection, message);
    try (Statement statement = connection.createStatement()) {
      statement.execute("SELECT pg_sleep(0.005)");
    }
  }

  private void assertAppliedOnceInOrder(int number) {
    assertThat(scene.effects()).hasSize(number).doesNotHaveDuplicates();
    for (int key = 0; key < 5; key++) {
      assertThat(scene.effectsOf("key-" + key).stream().map(Integer::valueOf)).isSorted();
    }
  }

  private static HikariConfig poolOf(DataSource source) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(source);
    config.setMaximumPoolSize(2);
    config.setConnectionTimeout(500);
    return config;
  }
}
