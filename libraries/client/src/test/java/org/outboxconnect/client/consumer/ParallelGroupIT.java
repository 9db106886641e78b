package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Statement;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** Consumers with parallel keys that are killed, join and leave while records are running. */
@Tag("ci")
class ParallelGroupIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final int EVENTS = 900;
  private static final int KEYS = 30;

  @AutoClose private final Scene scene = new Scene(stack, 4);

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void should_apply_each_event_once_and_in_the_order_of_its_key(String protocol) {
    send(0, EVENTS / 3);
    try (ChildProcess doomed =
        DyingConsumer.start(stack, scene, DyingConsumer.PARALLEL, protocol)) {
      scene.awaitEffects(50);
      doomed.kill();
    }
    assertThat(
            stack.query(
                "SELECT 1 FROM inbox_progress WHERE finished_to < started_to AND consumer = '%s'"
                    .formatted(scene.name())))
        .as("records were in flight at the kill")
        .isNotEmpty();

    AtomicInteger revocations = new AtomicInteger();
    AtomicBoolean isSlow = new AtomicBoolean(true);
    Map<String, Object> kafka = scene.kafka();
    kafka.putAll(DyingConsumer.groupSettings(protocol));
    InboxConsumer.Builder builder =
        scene
            .builder()
            .kafka(kafka)
            .parallelKeys(4)
            .listener(
                new InboxListener() {
                  @Override
                  public void partitionsRevoked(int partitions, boolean lost) {
                    revocations.addAndGet(partitions);
                  }
                })
            .handler((connection, message) -> {
              scene.effect(connection, message);
              try (Statement statement = connection.createStatement()) {
                statement.execute(
                    isSlow.get() && Integer.parseInt(message.value()) >= EVENTS / 3
                        ? "SELECT pg_sleep(0.1)"
                        : "SELECT");
              }
            });
    RunningConsumer first = scene.start(builder);
    scene.awaitCommitted(EVENTS / 3);
    send(EVENTS / 3, EVENTS);
    scene.awaitEffects(EVENTS / 3 + 1);
    scene.start(builder);
    Wait.require("a revocation", Scene.PATIENCE, () -> revocations.get() > 0);
    first.close();
    assertThat(scene.effects()).as("the rebalances met running records").hasSizeLessThan(EVENTS);
    isSlow.set(false);
    scene.awaitCommitted(EVENTS);

    for (int key = 0; key < KEYS; key++) {
      assertThat(scene.effectsOf("key-" + key))
          .isEqualTo(
              IntStream.iterate(key, i -> i < EVENTS, i -> i + KEYS)
                  .mapToObj(i -> "" + i)
                  .toList());
    }
    assertThat(scene.parked()).isEmpty();
  }

  private void send(int from, int to) {
    IntStream.range(from, to).forEach(i -> scene.send("key-" + i % KEYS, "" + i));
    scene.flush();
  }
}
