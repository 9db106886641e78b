package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** Several members, and handlers that take longer than the group would wait. */
@Tag("extended")
class GroupIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final int MAX_POLL_INTERVAL_MS = 2_000;

  @AutoClose private final Scene scene = new Scene(stack, 4);
  private final List<String> rebalances = new CopyOnWriteArrayList<>();
  private final InboxListener listener =
      new InboxListener() {
        @Override
        public void partitionsAssigned(int partitions) {
          if (partitions > 0) { // none until the group's coordinator knows a new topic
            rebalances.add("+" + partitions);
          }
        }

        @Override
        public void partitionsRevoked(int partitions, boolean lost) {
          rebalances.add((lost ? "lost " : "-") + partitions);
        }
      };

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void should_stay_a_member_when_the_handler_is_slower_than_the_poll_interval(String protocol)
      throws Exception {
    CountDownLatch slow = new CountDownLatch(1);
    scene.send("a", "1");
    scene.flush();

    scene.start(
        scene
            .builder()
            .kafka(kafka(protocol))
            .listener(listener)
            .handler((connection, message) -> {
              scene.effect(connection, message);
              assertThat(slow.await(2 * MAX_POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)).isFalse();
            }));

    scene.awaitCommitted(1);
    assertThat(scene.effects()).containsExactly("1");
    assertThat(rebalances).containsExactly("+4");
  }

  /** The control: handling on the thread that polls. */
  @Test
  void should_lose_the_membership_when_the_thread_that_polls_handles() throws Exception {
    scene.send("a", "1");
    scene.flush();
    try (KafkaConsumer<byte[], byte[]> naive =
        new KafkaConsumer<>(settings(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      naive.subscribe(List.of(scene.topic()));
      Wait.require(
          "the record", Scene.PATIENCE, () -> !naive.poll(Duration.ofMillis(200)).isEmpty());
      Wait.require("the member to leave", Scene.PATIENCE, () -> scene.members() == 0);

      assertThatThrownBy(naive::commitSync).isInstanceOf(CommitFailedException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void should_apply_each_message_once_and_in_order_when_members_come_and_go(String protocol) {
    for (int i = 0; i < 240; i++) {
      scene.send("key-" + i % 20, "" + i);
    }
    scene.flush();
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.protocol", protocol);
    kafka.put("max.poll.records", 10);
    InboxConsumer.Builder builder =
        scene.builder().kafka(kafka).listener(listener).handler(slowly(10));

    RunningConsumer first = scene.start(builder);
    scene.awaitEffects(20);
    scene.start(builder);
    Wait.require("both to have partitions", Scene.PATIENCE, () -> rebalances.contains("+2"));
    scene.awaitEffects(120);
    first.close();
    scene.awaitCommitted(240);

    assertThat(scene.effects()).hasSize(240).doesNotHaveDuplicates();
    IntStream.range(0, 20)
        .forEach(key ->
            assertThat(scene.effectsOf("key-" + key).stream().map(Integer::valueOf)).isSorted());
    assertThat(rebalances).as("the fault happened").anyMatch(event -> event.startsWith("-"));
  }

  /** A zombie: its partition has gone to another member while its transaction is still open. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void should_apply_once_when_a_member_finishes_after_it_has_lost_the_partition(String protocol)
      throws Exception {
    scene.send(0, "a", "1", Map.of("id", "0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69"));
    scene.flush();
    CountDownLatch inWork = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    AtomicInteger duplicates = new AtomicInteger();
    scene.start(
        scene
            .builder()
            .kafka(kafka(protocol))
            .listener(listener)
            .handler((connection, message) -> {
              scene.effect(connection, message);
              inWork.countDown();
              goOn.await();
            }));
    inWork.await();

    // Three more members: each partition moves, or at least may.
    for (int i = 0; i < 3; i++) {
      scene.start(
          scene
              .builder()
              .kafka(kafka(protocol))
              .listener(
                  new InboxListener() {
                    @Override
                    public void applied(int firstTime, int repeats, Duration took) {
                      duplicates.addAndGet(repeats);
                    }
                  }));
    }
    Wait.require(
        "the partitions to be taken",
        Scene.PATIENCE,
        () -> rebalances.stream().anyMatch(event -> event.matches("(-|lost ).*")));
    goOn.countDown();
    scene.awaitEffects(1);
    scene.awaitCommitted(1);

    assertThat(scene.effects()).containsExactly("1");
  }

  /** Whoever has the partition now counts attempts of his own. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_set_nothing_aside_when_the_last_attempt_fails_after_the_partition_has_gone(
      boolean lost) throws Exception {
    scene.send(0, "a", "1", Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
    CountDownLatch inWork = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    InboxConsumer.Builder builder = scene.builder().transactionPer(TransactionPer.RECORD);
    scene.start(
        builder
            .kafka(named("z", kafka("classic")))
            .attempts(1)
            .listener(listener)
            .handler((connection, message) -> {
              inWork.countDown();
              goOn.await();
              throw new IllegalStateException();
            }));
    inWork.await();

    if (lost) {
      stack
          .admin()
          .removeMembersFromConsumerGroup(scene.name(), new RemoveMembersFromConsumerGroupOptions())
          .all()
          .get();
    }
    // Of two members, the first by name gets the first partitions.
    scene.start(builder.kafka(named("a", kafka("classic"))).handler(scene::effect));
    Wait.require(
        "the partitions to be taken",
        Scene.PATIENCE,
        () -> rebalances.containsAll(lost ? List.of("lost 4", "+2") : List.of("-4")));
    goOn.countDown();
    scene.awaitCommitted(1);

    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).isEmpty();
    assertThat(scene.attempts()).isEmpty();
  }

  private static Map<String, Object> named(String client, Map<String, Object> kafka) {
    kafka.put("client.id", client);
    return kafka;
  }

  private MessageHandler slowly(int millis) {
    return (connection, message) -> {
      scene.effect(connection, message);
      assertThat(new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS)).isFalse();
    };
  }

  private Map<String, Object> kafka(String protocol) {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.protocol", protocol);
    kafka.put("max.poll.interval.ms", MAX_POLL_INTERVAL_MS);
    if (protocol.equals("classic")) { // otherwise the broker says
      // A member hears of a rebalance with its heartbeat, and has the interval to join it.
      kafka.put("heartbeat.interval.ms", 300);
    }
    return kafka;
  }

  private Map<String, Object> settings() {
    Map<String, Object> settings = kafka("classic");
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", false);
    return settings;
  }
}
