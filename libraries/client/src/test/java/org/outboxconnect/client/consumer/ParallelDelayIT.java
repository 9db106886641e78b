package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.net.ConnectException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** What a consumer with parallel keys does not wait for: a peer's records, and other keys. */
@Tag("extended")
class ParallelDelayIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final Duration NEVER = Duration.ofHours(1);

  private final CountDownLatch mayReturn = new CountDownLatch(1);
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private Scene scene;

  @AfterEach
  void close() {
    mayReturn.countDown();
    scene.close();
  }

  @Test
  void should_use_all_threads_for_the_records_of_a_killed_peer() {
    scene = new Scene(stack, 1);
    sendHealthy(0, 400);
    try (ChildProcess peer = DyingConsumer.start(stack, scene, DyingConsumer.PARALLEL, "classic")) {
      scene.awaitEffects(10);
      peer.kill();
    }
    assertThat(recordsInFlight()).isGreaterThan(100);

    scene.start(
        parallel()
            .handler((connection, message) -> {
              calls.add(message.value());
              mayReturn.await();
              scene.effect(connection, message);
            }));
    await("four calls at once", () -> calls.size() == 4);
    mayReturn.countDown();

    scene.awaitCommitted(400);
    assertThat(scene.effects()).hasSize(400);
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_apply_other_keys_beside_a_hanging_call_when_a_peer_leaves_a_failed_record() {
    scene = new Scene(stack, 2);
    AtomicInteger partitionsOfPeer = new AtomicInteger();
    AtomicInteger ownPartitions = new AtomicInteger();
    scene.start(parallel().listener(counting(ownPartitions)));
    RunningConsumer peer =
        scene.start(
            parallel()
                .listener(counting(partitionsOfPeer))
                .backoff(NEVER, NEVER)
                .handler((connection, message) -> {
                  throw new IllegalStateException();
                }));
    await("one partition each", () -> ownPartitions.get() == 1 && partitionsOfPeer.get() == 1);
    for (int partition = 0; partition < 2; partition++) {
      send(partition, "key-" + partition, "probe " + partition);
    }
    await("a failure and a call", () -> scene.attempts().size() == 1 && calls.size() == 1);
    int own = calls.contains("probe 0") ? 0 : 1;
    send(own, "slow", "hangs");
    send(own, "slow", "behind");
    await("the call", () -> calls.contains("hangs"));

    peer.close();
    scene.awaitEffects(2);
    sendHealthy(0, 50);
    sendHealthy(1, 50);

    scene.awaitEffects(102);
    assertThat(calls).doesNotContain("behind");
    mayReturn.countDown();
    scene.awaitCommitted(104);
    assertThat(scene.effectsOf("slow")).containsExactly("hangs", "behind");
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_stop_waiting_for_a_record_that_hangs_while_it_runs_alone() {
    scene = new Scene(stack, 1);
    send(0, "slow", "hangs");
    send(0, "slow", "behind");
    crash();
    crash();
    assertThat(scene.attempts()).as("the note of the second crash").hasSize(1);

    scene.start(parallel().attempts(1));
    await("the call", () -> calls.contains("hangs"));
    assertThat(scene.attempts()).as("the note and the attempt").hasSize(2);
    sendHealthy(0, 100);

    scene.awaitEffects(100);
    assertThat(scene.attempts()).as("the note, without an attempt").containsExactly("2 none");
    assertThat(calls).doesNotContain("behind");
    mayReturn.countDown();
    scene.awaitCommitted(102);
    assertThat(scene.effectsOf("slow")).containsExactly("hangs", "behind");
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_not_count_a_crash_against_a_retry_that_ran_beside_other_records() {
    scene = new Scene(stack, 1);
    send(0, "innocent", "fails once");
    AtomicInteger tries = new AtomicInteger();
    RunningConsumer first =
        scene.start(
            parallel()
                .attempts(2)
                .handler((connection, message) -> {
                  if (tries.incrementAndGet() == 1) {
                    throw new IllegalStateException();
                  }
                  throw new InternalError();
                }));
    assertThat(first.failure()).hasRootCauseInstanceOf(InternalError.class);
    assertThat(scene.attempts()).containsExactly("2 none");

    try (RunningConsumer second = RunningConsumer.start(parallel().attempts(2).build())) {
      await("the end", () -> scene.committed().getOrDefault(0, 0L) == 1);
      second.requireNotFailed();
    }

    assertThat(scene.effects()).containsExactly("fails once");
    assertThat(scene.attempts()).isEmpty();
  }

  @Test
  void should_start_no_record_that_waits_for_a_connection_after_a_stop()
      throws InterruptedException {
    scene = new Scene(stack, 1);
    IntStream.range(0, 100).forEach(i -> queue(0, "key-" + i, "hangs"));
    scene.flush();
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(stack.dataSource());
      pool.setMaximumPoolSize(2);
      RunningConsumer running = scene.start(parallel().parallelKeys(32).dataSource(pool));
      await(
          "two calls, and thirty that wait",
          () ->
              calls.size() == 2 && pool.getHikariPoolMXBean().getThreadsAwaitingConnection() >= 30);

      Thread closer = new Thread(running.consumer()::close);
      closer.start();
      await("the request to stop", () -> closer.getState() == Thread.State.TIMED_WAITING);
      mayReturn.countDown();
      closer.join();
    }

    assertThat(calls).hasSize(2);
    assertThat(scene.effects()).hasSize(2);
    assertThat(recordsInFlight()).isZero();
  }

  @Test
  void should_lend_the_memory_of_idle_partitions_to_one_with_a_waiting_key() {
    scene = new Scene(stack, 100);
    send(0, "down", "refused");
    sendHealthy(0, 1_500);

    scene.start(parallel());

    scene.awaitEffects(1_500);
    assertThat(scene.committed().getOrDefault(0, 0L)).isZero();
  }

  /** Runs a consumer that ends in its first call, and leaves what a killed process leaves. */
  private void crash() {
    InboxConsumer.Builder builder =
        parallel()
            .handler((connection, message) -> {
              throw new InternalError();
            });
    try (RunningConsumer doomed = RunningConsumer.start(builder.build())) {
      assertThat(doomed.failure()).hasRootCauseInstanceOf(InternalError.class);
    }
  }

  private InboxConsumer.Builder parallel() {
    Map<String, Object> kafka = scene.kafka();
    kafka.putAll(DyingConsumer.groupSettings("classic"));
    kafka.put("max.poll.interval.ms", 6000); // a rebalance waits for a call for less than half
    return scene.builder().kafka(kafka).parallelKeys(4).handler(this::handle);
  }

  private void handle(Connection connection, InboxMessage message) throws Exception {
    calls.add(message.value());
    scene.effect(connection, message);
    if (message.value().equals("hangs")) {
      mayReturn.await();
    } else if (message.value().equals("refused")) {
      throw new ConnectException();
    }
  }

  private static InboxListener counting(AtomicInteger owned) {
    return new InboxListener() {
      @Override
      public void partitionsAssigned(int partitions) {
        owned.addAndGet(partitions);
      }

      @Override
      public void partitionsRevoked(int partitions, boolean lost) {
        owned.addAndGet(-partitions);
      }
    };
  }

  private long recordsInFlight() {
    String sql = "SELECT sum(started_to - finished_to) FROM inbox_progress WHERE consumer = '%s'";
    return Long.parseLong(stack.query(sql.formatted(scene.name())).get(0));
  }

  private void sendHealthy(int partition, int count) {
    IntStream.range(0, count).forEach(i -> queue(partition, partition + "-" + i % 30, "" + i));
    scene.flush();
  }

  private void send(int partition, String key, String value) {
    queue(partition, key, value);
    scene.flush();
  }

  private void queue(int partition, String key, String value) {
    scene.send(partition, key, value, Map.of("id", UUID.randomUUID().toString()));
  }

  private static void await(String what, BooleanSupplier condition) {
    Wait.require(what, Scene.PATIENCE, condition::getAsBoolean);
  }
}
