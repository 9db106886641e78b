package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.stack.process.Wait;

/** One consumer that handles the keys of one partition in parallel. */
@Tag("extended")
class ParallelKeysIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final Duration NEVER = Duration.ofHours(1);

  @AutoClose private final Scene scene = new Scene(stack, 1);

  private final AtomicBoolean isDown = new AtomicBoolean(true);
  private final List<String> calls = new CopyOnWriteArrayList<>();

  @Test
  void should_run_as_many_keys_at_once_as_it_may_and_each_key_in_order() {
    IntStream.range(0, 200).forEach(i -> scene.send(i % 10 == 0 ? null : "k" + i % 10, "" + i));
    scene.flush();
    CountDownLatch together = new CountDownLatch(4);
    Set<String> running = ConcurrentHashMap.newKeySet();
    AtomicInteger most = new AtomicInteger();

    scene.start(
        parallel()
            .attempts(1)
            .handler((connection, message) -> {
              assertThat(running.add("" + message.key())).as("the key is not running").isTrue();
              most.accumulateAndGet(running.size(), Math::max);
              together.countDown();
              together.await();
              scene.effect(connection, message);
              running.remove("" + message.key());
            }));
    scene.awaitCommitted(200);

    assertThat(most).hasValue(4);
    assertThat(scene.effects()).hasSize(200);
    for (int key = 0; key < 10; key++) {
      int remainder = key;
      assertThat(scene.effects().stream().map(Integer::valueOf).filter(i -> i % 10 == remainder))
          .isSorted();
    }
  }

  @Test
  void should_apply_the_other_keys_while_a_record_waits_for_its_next_attempt() {
    send("before", "before");
    send("bad", "throws");
    send("bad", "behind");
    sendHealthy(100);

    scene.start(parallel().backoff(NEVER, NEVER));
    scene.awaitEffects(101);
    scene.awaitCommitted(1);
    await("the attempt", () -> !scene.attempts().isEmpty());

    assertThat(scene.effectsOf("bad")).isEmpty();
    assertThat(scene.attempts()).containsExactly("1 java.lang.IllegalStateException");
    assertThat(finishedTo()).isEqualTo(1);
  }

  @Test
  void should_apply_the_other_keys_while_one_waits_for_its_endpoint() {
    send("down", "refused");
    send("down", "behind");
    sendHealthy(450);

    InboxConsumer consumer = scene.start(parallel().attempts(2)).consumer();
    scene.awaitEffects(450);
    await("more calls than attempts", () -> callsOf("refused") > 4);
    assertThat(consumer.state().waitingPartitions()).containsExactly(scene.topic() + "-0");
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
    isDown.set(false);

    scene.awaitCommitted(452);
    assertThat(scene.effectsOf("down")).containsExactly("refused", "behind");
    assertThat(scene.parked()).isEmpty();
    assertThat(scene.attempts()).isEmpty();
    assertThat(consumer.state().waitingPartitions()).isEmpty();
  }

  @Test
  void should_retry_a_record_while_an_earlier_one_of_another_key_waits() {
    send("down", "refused");
    send("once", "fails once");
    send("once", "behind");
    send("bad", "throws");

    scene.start(
        parallel()
            .attempts(3)
            .handler((connection, message) -> {
              handle(connection, message);
              if (message.value().equals("fails once") && callsOf("fails once") == 1) {
                throw new IllegalStateException();
              }
            }));
    scene.awaitEffects(2);
    await("its retries", () -> callsOf("throws") == 3);
    int waits = callsOf("refused");
    await("ten more waits", () -> callsOf("refused") > waits + 10);

    assertThat(scene.effects()).containsExactly("fails once", "behind");
    assertThat(callsOf("throws")).isEqualTo(3);
    // The waiting record has a row during each of its calls.
    await("that no attempt is kept", () -> scene.attempts().isEmpty());
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_run_the_keys_in_parallel_again_after_an_outage_has_failed_them_all() {
    IntStream.range(0, 200).forEach(i -> scene.send("k" + i, "refused"));
    scene.flush();
    Set<String> failed = ConcurrentHashMap.newKeySet();
    AtomicInteger running = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    scene.start(
        parallel()
            .handler((connection, message) -> {
              failed.add(message.key());
              handle(connection, message);
              most.accumulateAndGet(running.incrementAndGet(), Math::max);
              try (Statement work = connection.createStatement()) {
                work.execute("SELECT pg_sleep(0.02)");
              } finally {
                running.decrementAndGet();
              }
            }));
    await("a failure of each key", () -> failed.size() == 200 && calls.size() > 220);

    isDown.set(false);
    scene.awaitCommitted(200);

    assertThat(most).hasValue(4);
    assertThat(scene.effects()).hasSize(200);
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_end_the_wait_at_the_maximum_although_other_keys_succeed() {
    send("down", "refused");
    scene.start(parallel().attempts(1).maxWait(Duration.ofMillis(500)));

    await(
        "the dead letter",
        () -> {
          sendHealthy(1);
          return !scene.parked().isEmpty();
        });

    assertThat(scene.parked()).singleElement().asString().startsWith("down failed 1");
  }

  @Test
  void should_count_and_dead_letter_only_the_lowest_record() {
    send("first", "refused");
    IntStream.range(0, 20).forEach(i -> send("k" + i, "throws"));
    scene.start(parallel().attempts(1));
    await("a call for each", () -> callsOf("throws") == 20 && callsOf("refused") > 4);
    assertThat(scene.parked()).isEmpty();
    assertThat(callsOf("throws")).isEqualTo(20);

    isDown.set(false);
    scene.awaitCommitted(21);

    assertThat(scene.effects()).hasSize(21);
    assertThat(scene.parked()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(KeyPolicy.class)
  void should_dead_letter_and_redrive_as_without_parallel_keys(KeyPolicy policy) {
    send("bad", "throws");
    sendHealthy(20);
    send("bad", "second");
    scene.send(0, "no-id", "unreadable", Map.of());
    scene.flush();
    scene.start(parallel().attempts(2).keyPolicy(policy));
    scene.awaitCommitted(23);
    send("bad", "third");
    scene.awaitCommitted(24);

    assertThat(callsOf("throws")).isEqualTo(2);
    assertThat(scene.deadLetters()).hasSize(policy == KeyPolicy.WAIT ? 4 : 2);
    assertThat(scene.effectsOf("bad")).hasSize(policy == KeyPolicy.WAIT ? 0 : 2);

    isDown.set(false);
    assertThat(DeadLetters.redrive(parallel().keyPolicy(policy)).left()).isOne();
    assertThat(scene.effectsOf("bad"))
        .isEqualTo(
            policy == KeyPolicy.WAIT
                ? List.of("throws", "second", "third")
                : List.of("second", "third", "throws"));
  }

  @Test
  void should_redrive_on_its_schedule_while_a_key_keeps_getting_records() {
    send("bad", "throws");
    scene.start(parallel().attempts(1).redriveEvery(Duration.ofMillis(100)));
    scene.awaitParked(1);
    isDown.set(false);

    List<String> sent = new ArrayList<>(List.of("throws"));
    await(
        "the redrive",
        () -> {
          sent.add("" + sent.size());
          send("bad", sent.getLast());
          return sent.size() > 10 && scene.parked().isEmpty();
        });

    scene.awaitEffects(sent.size());
    assertThat(scene.effects()).isEqualTo(sent);
  }

  @Test
  void should_pause_the_partition_at_the_limit_of_bytes() {
    send("down", "refused");
    String value = "x".repeat(512 << 10);
    IntStream.range(0, 80).forEach(i -> scene.send("k" + i, value));
    scene.flush();
    AtomicInteger handled = new AtomicInteger();
    scene.start(
        parallel()
            .handler((connection, message) -> {
              if (message.key().equals("down")) {
                handle(connection, message);
              } else {
                handled.incrementAndGet();
              }
            }));
    await("nine tenths of 32 MiB", () -> handled.get() >= 57);
    int retries = callsOf("refused");
    await("twenty more retries", () -> callsOf("refused") > retries + 20);
    assertThat(handled.get()).isLessThanOrEqualTo(64);

    isDown.set(false);
    scene.awaitCommitted(81);
    assertThat(handled).hasValue(80);
  }

  @Test
  void should_continue_to_count_and_skip_the_finished_records_after_a_restart() {
    send("bad", "throws");
    sendHealthy(50);
    RunningConsumer first = scene.start(parallel().attempts(2).backoff(NEVER, NEVER));
    scene.awaitEffects(50);
    await("the attempt", () -> !scene.attempts().isEmpty());
    first.close();

    scene.start(parallel().attempts(2));
    scene.awaitCommitted(51);

    assertThat(calls).hasSize(52);
    assertThat(scene.parked()).singleElement().asString().startsWith("bad failed 2");
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_finish_with_a_pool_of_one_connection() {
    sendHealthy(100);
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(stack.dataSource());
      pool.setMaximumPoolSize(1);
      RunningConsumer running = scene.start(parallel().parallelKeys(16).dataSource(pool));
      scene.awaitCommitted(100);
      running.close();
    }
    assertThat(scene.effects()).hasSize(100);
  }

  @Test
  void should_time_out_one_call_while_the_other_keys_continue() {
    send("slow", "hangs");
    sendHealthy(20);
    scene.start(
        parallel()
            .attempts(1)
            .timeout(Duration.ofSeconds(2))
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if (message.key().equals("slow")) {
                new CountDownLatch(1).await();
              }
            }));

    scene.awaitCommitted(21);

    assertThat(scene.effects()).hasSize(20);
    assertThat(scene.parked()).singleElement().asString().contains("HandlerTimeoutException");
  }

  private InboxConsumer.Builder parallel() {
    return scene.builder().parallelKeys(4).handler(this::handle);
  }

  private void handle(Connection connection, InboxMessage message) throws SQLException {
    calls.add(message.value());
    scene.effect(connection, message);
    if (isDown.get() && message.value().equals("refused")) {
      throw new UncheckedIOException(new ConnectException());
    } else if (isDown.get() && message.value().equals("throws")) {
      throw new IllegalStateException();
    }
  }

  private int callsOf(String value) {
    return (int) calls.stream().filter(value::equals).count();
  }

  private void send(String key, String value) {
    scene.send(key, value);
    scene.flush();
  }

  private void sendHealthy(int count) {
    IntStream.range(0, count).forEach(i -> scene.send("healthy-" + i % 30, "" + i));
    scene.flush();
  }

  private long finishedTo() {
    String sql = "SELECT finished_to FROM inbox_progress WHERE consumer = '%s'";
    return Long.parseLong(stack.query(sql.formatted(scene.name())).get(0));
  }

  private static void await(String what, BooleanSupplier condition) {
    Wait.require(what, Scene.PATIENCE, condition::getAsBoolean);
  }
}
