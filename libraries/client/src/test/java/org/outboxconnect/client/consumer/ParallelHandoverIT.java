package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.client.consumer.internal.polling.ScriptedLoop;
import org.outboxconnect.stack.process.Wait;

/** A consumer with parallel keys loses or releases partitions that have unfinished records. */
@Tag("extended")
class ParallelHandoverIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();

  @AutoClose private final Scene scene = new Scene(stack, 2);

  private final AtomicBoolean isDown = new AtomicBoolean(true);
  private final CountDownLatch hangs = new CountDownLatch(1);
  private final CountDownLatch mayReturn = new CountDownLatch(1);
  private final AtomicBoolean wasInterrupted = new AtomicBoolean();

  @Test
  void should_not_apply_records_that_are_polled_after_their_partition_was_lost() {
    send(0, "a", "refused");
    send(0, "b", "b1");
    try (ScriptedLoop loop = new ScriptedLoop(builder().settings())) {
      scene.awaitEffects(1);

      loop.losePartitionsButKeepFetching();
      send(0, "a", "a2");

      await("the record", () -> loop.pollsWithRecords() > 2 || scene.effects().size() > 1);
      assertThat(scene.effects()).containsExactly("b1");
    }

    isDown.set(false);
    scene.start(builder());
    scene.awaitCommitted(3);
    assertThat(scene.effectsOf("a")).containsExactly("refused", "a2");
  }

  @Test
  void should_keep_the_other_keys_running_when_one_call_outlasts_a_rebalance()
      throws InterruptedException {
    send(0, "slow", "hangs");
    try (ScriptedLoop loop = new ScriptedLoop(builder().settings())) {
      hangs.await();

      loop.rebalance();
      await("the release", () -> log.lines().stream().anyMatch(line -> line.contains("in flight")));
      send(0, "a", "a1");
      send(1, "b", "b1");

      try {
        scene.awaitEffects(2);
      } finally {
        mayReturn.countDown();
      }
      scene.awaitCommitted(3);
    }
    assertThat(scene.effects()).containsExactlyInAnyOrder("a1", "b1", "hangs");
  }

  @Test
  void should_end_the_call_of_a_lost_partition_when_it_closes() throws InterruptedException {
    send(0, "slow", "hangs");
    try (ScriptedLoop loop = new ScriptedLoop(builder().settings())) {
      hangs.await();
      loop.losePartitionsButKeepFetching();
    }

    assertThat(wasInterrupted).isTrue();
    assertThat(scene.effects()).isEmpty();
  }

  private InboxConsumer.Builder builder() {
    Map<String, Object> kafka = new HashMap<>(scene.kafka());
    kafka.put("group.protocol", "classic");
    kafka.put("max.poll.interval.ms", "6000"); // the grace period is half of it
    return scene
        .builder()
        .kafka(kafka)
        .parallelKeys(4)
        .handler((connection, message) -> {
          scene.effect(connection, message);
          if (isDown.get() && message.value().equals("refused")) {
            throw new ConnectException();
          } else if (message.value().equals("hangs")) {
            hang();
          }
        });
  }

  private void hang() throws InterruptedException {
    hangs.countDown();
    try {
      mayReturn.await();
    } catch (InterruptedException e) {
      wasInterrupted.set(true);
      throw e;
    }
  }

  private void send(int partition, String key, String value) {
    scene.send(partition, key, value, Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
  }

  private static void await(String what, BooleanSupplier condition) {
    Wait.require(what, Scene.PATIENCE, condition::getAsBoolean);
  }
}
