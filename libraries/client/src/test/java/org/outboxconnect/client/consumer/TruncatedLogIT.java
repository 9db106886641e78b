package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.stack.process.Wait;

/**
 * A partition loses the last 10 of its 20 records, and gets 20 new ones. The broker is killed, and
 * returns with a shorter log and a higher leader epoch, like a lagging replica that wins an unclean
 * election. All tests share that one restart.
 */
@Tag("extended")
class TruncatedLogIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();

  /** A classic member can time out during the broker's restart, or rejoin its group after it. */
  private static final Map<String, Object> KEEPS_ITS_PARTITION =
      Map.of(
          "session.timeout.ms",
          600_000,
          "partition.assignment.strategy",
          CooperativeStickyAssignor.class.getName());

  private static final Map<ConsumerKind, Scene> stopped = new HashMap<>();
  private static final Map<ConsumerKind, Scene> busy = new HashMap<>();
  private static final Map<ConsumerKind, Scene> withLaterEpoch = new HashMap<>();
  private static final Map<ConsumerKind, CompletableFuture<Void>> mayReturn = new HashMap<>();
  private static final Map<Scene, Long> survivingBytes = new HashMap<>();

  @BeforeAll
  static void truncate() throws Exception {
    for (ConsumerKind kind : ConsumerKind.values()) {
      stopped.put(kind, consumeAndStop(kind, withOldRecords("poisoned")));
      busy.put(kind, consumeUntilOld15(kind, withOldRecords("healthy")));
      withLaterEpoch.put(kind, new Scene(stack, 1));
    }
    stack.broker().kill();
    for (Map.Entry<Scene, Long> each : survivingBytes.entrySet()) {
      try (FileChannel file = FileChannel.open(segment(each.getKey()), StandardOpenOption.WRITE)) {
        file.truncate(each.getValue());
      }
    }
    stack.broker().start();
    for (Scene scene : survivingBytes.keySet()) {
      scene.reconnect();
      send(scene, values("new", 0, 20), stopped.containsValue(scene) ? "poisoned" : "healthy");
      assertThat(scene.records(scene.topic()))
          .as("the log in which the offsets 10 to 19 are used again")
          .map(record -> new String(record.value(), UTF_8))
          .isEqualTo(concat(values("old", 0, 10), values("new", 0, 20)));
    }
  }

  @AfterAll
  static void close() {
    mayReturn.values().forEach(each -> each.complete(null));
    Stream.of(stopped, busy, withLaterEpoch).forEach(each -> each.values().forEach(Scene::close));
  }

  /** The dead letter old18 had offset 18, and new2 has its key and offset 12. */
  @ParameterizedTest
  @EnumSource
  void should_apply_all_new_records_after_a_restart(ConsumerKind kind) throws Exception {
    Scene scene = stopped.get(kind);

    RunningConsumer running = scene.start(kind.builder(scene, Map.of("max.poll.records", 4)));
    scene.awaitCommitted(30);
    running.close();

    List<String> expected = concat(values("old", 0, 20), values("new", 0, 20));
    expected.removeAll(List.of("old18", "new2"));
    assertThat(scene.effects()).isEqualTo(expected);
    assertThat(log.lines())
        .anyMatch(line -> line.contains(scene.topic() + "-0 again from offset 10, because Kafka"))
        .noneMatch(line -> line.contains("restore"));
    assertThat(committed(scene).leaderEpoch().orElseThrow()).isPositive();
    assertThat(DeadLetters.redrive(scene.builder())).isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(scene.effectsOf("poisoned")).containsExactly("old18", "new2");
  }

  /**
   * The serial consumer seeks back to old15, which fails, and finds it gone. The parallel consumer
   * has the lost records in memory, and applies them before the new ones.
   */
  @ParameterizedTest
  @EnumSource
  void should_apply_all_new_records_when_it_happens_during_a_call(ConsumerKind kind) {
    Scene scene = busy.get(kind);

    mayReturn.get(kind).complete(null);

    scene.awaitCommitted(30);
    List<String> expected =
        concat(values("old", 0, kind.isParallel() ? 20 : 15), values("new", 0, 20));
    assertThat(scene.effects()).isEqualTo(expected);
  }

  /** The offset is committed after the recreation, with an epoch that the new topic lacks. */
  @ParameterizedTest
  @EnumSource
  void should_read_a_recreated_topic_whose_leader_epoch_is_lower(ConsumerKind kind)
      throws Exception {
    Scene scene = withLaterEpoch.get(kind);
    send(scene, values("old", 0, 2), "healthy");
    RunningConsumer first = scene.start(kind.builder(scene, Map.of()));
    scene.awaitCommitted(2);
    first.close();
    OffsetAndMetadata stale = committed(scene);
    assertThat(stale.leaderEpoch().orElseThrow()).isPositive();
    stack.admin().deleteTopics(List.of(scene.topic())).all().get();
    stack.broker().createTopic(scene.topic(), 1);
    Wait.require("the deletion of the offsets", Scene.PATIENCE, () -> scene.committed().isEmpty());
    stack.admin().alterConsumerGroupOffsets(scene.name(), Map.of(first(scene), stale)).all().get();
    scene.reconnect();
    send(scene, values("new", 0, 3), "healthy");

    RunningConsumer second = scene.start(kind.builder(scene, Map.of()));

    scene.awaitCommitted(3);
    second.close();
    assertThat(scene.effects()).isEqualTo(concat(values("old", 0, 2), values("new", 0, 3)));
  }

  private static Scene withOldRecords(String keyOfOld18) throws IOException {
    Scene scene = new Scene(stack, 1);
    send(scene, values("old", 0, 10), "healthy");
    survivingBytes.put(scene, Files.size(segment(scene)));
    send(scene, values("old", 10, 20), keyOfOld18);
    return scene;
  }

  private static Scene consumeAndStop(ConsumerKind kind, Scene scene) {
    MessageHandler handler =
        (connection, message) -> {
          if (message.value().equals("old18")) {
            throw new IllegalArgumentException();
          }
          scene.effect(connection, message);
        };
    RunningConsumer running =
        scene.start(kind.builder(scene, Map.of()).attempts(1).handler(handler));
    scene.awaitCommitted(20);
    running.close();
    return scene;
  }

  private static Scene consumeUntilOld15(ConsumerKind kind, Scene scene) {
    CompletableFuture<Void> called = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    mayReturn.put(kind, released);
    MessageHandler handler =
        (connection, message) -> {
          if (message.value().equals("old15")) {
            called.complete(null);
            released.get();
            if (!kind.isParallel()) {
              throw new ConnectException();
            }
          }
          scene.effect(connection, message);
        };
    Map<String, ?> session = kind.isClassic() ? KEEPS_ITS_PARTITION : Map.of();
    scene.start(kind.builder(scene, session).dataSource(stack.dataSource()).handler(handler));
    Wait.require("the call for old15", Scene.PATIENCE, called::isDone);
    return scene;
  }

  /** The records old18 and new2 get the given key, and all others have the key "healthy". */
  private static void send(Scene scene, List<String> values, String key) {
    for (String value : values) {
      scene.send(value.equals("old18") || value.equals("new2") ? key : "healthy", value);
    }
    scene.flush();
  }

  private static OffsetAndMetadata committed(Scene scene) throws Exception {
    var offsets = stack.admin().listConsumerGroupOffsets(scene.name());
    return offsets.partitionsToOffsetAndMetadata().get().get(first(scene));
  }

  private static TopicPartition first(Scene scene) {
    return new TopicPartition(scene.topic(), 0);
  }

  private static Path segment(Scene scene) {
    return stack.folder().path().resolve("broker/%s/%020d.log".formatted(first(scene), 0));
  }

  private static List<String> values(String prefix, int from, int to) {
    return IntStream.range(from, to).mapToObj(number -> prefix + number).toList();
  }

  private static List<String> concat(List<String> first, List<String> second) {
    List<String> all = new ArrayList<>(first);
    all.addAll(second);
    return all;
  }
}
