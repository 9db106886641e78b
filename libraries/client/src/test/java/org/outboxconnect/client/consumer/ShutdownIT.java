package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;

/** How a consumer ends. */
@Tag("extended")
class ShutdownIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final CountDownLatch inWork = new CountDownLatch(1);
  private final CountDownLatch goOn = new CountDownLatch(1);

  @Test
  void should_finish_what_is_in_work_commit_its_offset_and_leave_the_group() throws Exception {
    RunningConsumer running = scene.start(standingStill());
    inWork.await();
    CompletableFuture<Void> closing = CompletableFuture.runAsync(running.consumer()::close);
    assertThat(closing).isNotDone();
    goOn.countDown();
    closing.get(30, TimeUnit.SECONDS);

    assertThat(scene.members()).isZero();
    assertThat(scene.committed()).isEqualTo(Map.of(0, 1L));
    assertThat(scene.effects()).containsExactly("1");
    assertThat(running.failure()).isNull();
    running.consumer().close(); // does no harm
  }

  @Test
  void should_end_in_the_same_way_when_the_thread_is_interrupted() throws Exception {
    RunningConsumer running = scene.start(standingStill());
    inWork.await();
    running.interrupt();
    goOn.countDown();

    assertThat(running.failure()).isNull();
    assertThat(scene.committed()).isEqualTo(Map.of(0, 1L));
    assertThat(scene.members()).isZero();
  }

  @Test
  void should_not_wait_for_itself_when_the_handler_closes_the_consumer() {
    AtomicReference<InboxConsumer> consumer = new AtomicReference<>();
    scene.send("a", "1");
    scene.flush();
    RunningConsumer running =
        RunningConsumer.start(
            scene
                .builder()
                .handler((connection, message) -> {
                  scene.effect(connection, message);
                  consumer.get().close();
                })
                .build(),
            consumer);

    assertThat(running.failure()).isNull();
    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.committed()).isEqualTo(Map.of(0, 1L));
  }

  @Test
  void should_break_the_transaction_off_when_the_handler_never_ends() throws Exception {
    scene.send("a", "1");
    scene.flush();
    RunningConsumer running =
        scene.start(
            impatient()
                .handler((connection, message) -> {
                  scene.effect(connection, message);
                  inWork.countDown();
                  Waiting.STATEMENT.untilBrokenOff(connection);
                }));
    inWork.await();
    scene.awaitSleepingStatement();
    running.close();

    assertThat(running.failure()).isNull();
    assertThat(scene.effects()).isEmpty();
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
    scene.start(scene.builder());
    scene.awaitCommitted(1);
    assertThat(scene.effects()).containsExactly("1");
  }

  /** The end breaks the last attempt off, which is no fault of the record's. */
  @ParameterizedTest
  @CsvSource({
    "BATCH, 1, INTERRUPT",
    "BATCH, 2, INTERRUPT",
    "BATCH, 2, STATEMENT",
    "BATCH, 2, CONNECTION",
    "RECORD, 1, INTERRUPT",
    "RECORD, 2, STATEMENT"
  })
  void should_not_count_an_attempt_that_the_end_breaks_off(
      TransactionPer transactionPer, int attempts, Waiting waiting) throws Exception {
    InboxConsumer.Builder builder = impatient().transactionPer(transactionPer).attempts(attempts);
    scene.send("a", "1");
    scene.flush();
    AtomicInteger calls = new AtomicInteger();
    RunningConsumer running =
        scene.start(
            builder.handler((connection, message) -> {
              if (calls.incrementAndGet() < attempts) {
                throw new IllegalStateException("a failure that counts");
              }
              inWork.countDown();
              waiting.untilBrokenOff(connection);
            }));
    inWork.await();
    if (waiting == Waiting.STATEMENT) {
      scene.awaitSleepingStatement();
    }
    running.close();

    assertThat(running.failure()).isNull();
    assertThat(scene.parked()).isEmpty();
    assertThat(scene.attempts())
        .isEqualTo(attempts == 1 ? List.of() : List.of("1 java.lang.IllegalStateException"));
    scene.start(builder.handler(scene::effect));
    scene.awaitCommitted(1);
    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).isEmpty();
  }

  /** The control of a crash, after which records are handled one by one. */
  @Test
  void should_take_the_batch_up_as_a_whole_when_the_end_has_broken_it_off() throws Exception {
    for (int i = 0; i < 3; i++) {
      scene.send("a", "" + i);
    }
    scene.flush();
    RunningConsumer running =
        scene.start(
            impatient()
                .handler((connection, message) -> {
                  inWork.countDown();
                  Waiting.INTERRUPT.untilBrokenOff(connection);
                }));
    inWork.await();
    running.close();

    List<Integer> transactions = new CopyOnWriteArrayList<>();
    scene.start(
        scene
            .builder()
            .transactionPer(TransactionPer.BATCH)
            .listener(
                new InboxListener() {
                  @Override
                  public void applied(int firstTime, int duplicates, Duration took) {
                    transactions.add(firstTime);
                  }
                }));
    scene.awaitCommitted(3);
    assertThat(transactions).containsExactly(3);
  }

  /** What a handler is in when it is broken off. */
  enum Waiting {
    INTERRUPT {
      @Override
      void untilBrokenOff(Connection connection) throws Exception {
        new CountDownLatch(1).await();
      }
    },
    STATEMENT {
      @Override
      void untilBrokenOff(Connection connection) throws Exception {
        try (Statement statement = connection.createStatement()) {
          statement.execute("SELECT pg_sleep(600)");
        }
      }
    },
    CONNECTION {
      @Override
      void untilBrokenOff(Connection connection) throws Exception {
        boolean open = true;
        while (open) { // deaf to everything else
          LockSupport.parkNanos(1_000_000);
          open = connection.isValid(5);
        }
        throw new IllegalStateException("no word of the database");
      }
    };

    abstract void untilBrokenOff(Connection connection) throws Exception;
  }

  @Test
  void should_not_begin_when_it_was_closed_before_and_run_only_once() {
    InboxConsumer consumer = scene.builder().build();
    consumer.close();
    consumer.run();

    assertThatThrownBy(consumer::run)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("has already been run");
  }

  @Test
  void should_say_at_start_that_the_dead_letter_topic_is_missing() {
    RunningConsumer running =
        RunningConsumer.start(
            scene.builder().deadLetterTopic("nowhere").createDeadLetterTopic(false).build());

    assertThat(running.failure())
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContainingAll("Dead-letter topic [nowhere]", "[Hint: create it");
  }

  @Test
  void should_end_and_lose_nothing_when_a_table_is_missing() {
    PGSimpleDataSource elsewhere = stack.dataSource();
    elsewhere.setCurrentSchema("pg_catalog");
    scene.send("a", "1");
    scene.flush();
    RunningConsumer running = RunningConsumer.start(scene.builder().dataSource(elsewhere).build());

    assertThat(running.failure())
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContainingAll("(SQLSTATE 42P01)", "[Hint: run schema/migrations/inbox");
    assertThat(scene.members()).isZero();
    scene.start(scene.builder());
    scene.awaitEffects(1);
  }

  /** Its end waits for a handler for half a second only. */
  private InboxConsumer.Builder impatient() {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("max.poll.interval.ms", 1000);
    return scene.builder().kafka(kafka);
  }

  private InboxConsumer.Builder standingStill() {
    scene.send("a", "1");
    scene.flush();
    return scene
        .builder()
        .handler((connection, message) -> {
          scene.effect(connection, message);
          inWork.countDown();
          goOn.await();
        });
  }
}
