package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Failures in a framework's commit. OutageIT and DurabilityIT also use such a runner. */
@Tag("ci")
class TransactionRunnerIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final FrameworkRunner runner = new FrameworkRunner(stack.quickDataSource());

  @Test
  void should_dead_letter_and_redrive_a_record_whose_flush_fails() {
    List.of("1", "poison", "2").forEach(value -> scene.send(value, value));
    scene.flush();
    InboxConsumer.Builder failing =
        flushing((connection, message) -> {
          scene.effect(connection, message);
          if ("poison".equals(message.value())) {
            execute(connection, "SELECT 1 / 0");
          }
        });

    scene.start(failing.attempts(2));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactly("1", "2");
    assertThat(scene.parked())
        .containsExactly("poison failed 2 java.lang.IllegalStateException (SQLSTATE 22012)");
    assertThat(DeadLetters.redrive(failing)).isEqualTo(new RedriveResult(0, 0, 1, 1));
    assertThat(DeadLetters.redrive(flushing(scene::effect)))
        .isEqualTo(new RedriveResult(1, 0, 0, 0));
    assertThat(scene.effects()).containsExactly("1", "2", "poison");
  }

  @Test
  void should_count_no_attempt_for_a_conflict_or_a_lost_connection() {
    String terminate = "SELECT pg_terminate_backend(pg_backend_pid())";
    AtomicInteger calls = new AtomicInteger();
    scene.send("a", "1");
    scene.flush();

    scene.start(
        builder()
            .handler((connection, message) -> {
              scene.effect(connection, message);
              switch (calls.incrementAndGet()) {
                case 1 -> execute(connection, terminate);
                case 2 -> runner.atCommit(same -> execute(same, terminate));
                case 3 ->
                    runner.atCommit(
                        same -> execute(same, "DO $$ BEGIN RAISE serialization_failure; END $$"));
                default -> {}
              }
            }));
    scene.awaitCommitted(1);

    assertThat(calls).hasValue(4);
    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_cancel_a_blocked_flush_at_shutdown_and_count_no_attempt() throws Exception {
    CountDownLatch flushing = new CountDownLatch(1);
    Map<String, Object> kafka = scene.kafka();
    kafka.put("max.poll.interval.ms", 1000);
    scene.send("a", "1");
    scene.flush();
    MessageHandler blocks =
        (connection, message) -> {
          flushing.countDown();
          execute(connection, "SELECT pg_sleep(600) AS blocked_flush");
        };
    RunningConsumer running = scene.start(flushing(blocks).kafka(kafka));
    flushing.await();
    scene.awaitSleepingStatement();

    running.close();

    assertThat(running.failure()).isNull();
    assertThat(
            stack.query(
                "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND query LIKE '%blocked_flush'"))
        .isEmpty();
    assertThat(scene.attempts()).isEmpty();
    assertThat(scene.parked()).isEmpty();
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
  }

  @Test
  void should_reject_a_runner_without_a_transaction() {
    TransactionRunner autoCommit =
        new TransactionRunner() {
          @Override
          public <T> T run(Work<T> work) throws Exception {
            try (Connection connection = stack.quickDataSource().getConnection()) {
              return work.on(connection);
            }
          }
        };

    assertThatThrownBy(() -> DeadLetters.redrive(scene.builder().transactions(autoCommit)))
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContaining("auto-commit mode");
  }

  /** Has no data source. */
  private InboxConsumer.Builder builder() {
    return InboxConsumer.builder()
        .kafka(scene.kafka())
        .topics(scene.topic())
        .transactions(runner)
        .attempts(1)
        .backoff(Duration.ofMillis(5), Duration.ofMillis(50));
  }

  private InboxConsumer.Builder flushing(MessageHandler deferred) {
    return builder()
        .handler((connection, message) -> runner.atCommit(same -> deferred.handle(same, message)));
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
