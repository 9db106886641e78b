package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** The consumer's database returns to an older state while the group's offsets stay ahead. */
@Tag("extended")
class RestoredDatabaseIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final List<String> TABLES = List.of("inbox", "inbox_progress", "effect");

  @AutoClose private final Scene scene = new Scene(stack, 1);

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void should_reapply_what_was_lost_at_the_next_start_without_a_new_record(int inBackup)
      throws SQLException {
    consumeAndRestore(inBackup);

    scene.start(scene.builder());

    scene.awaitEffects(4);
    assertThat(scene.effects()).containsExactly("0", "1", "2", "3");
  }

  @Test
  void should_stop_when_no_position_is_left_and_the_beginning_was_not_asked_for() throws Exception {
    consumeAndRestore(0);
    Map<String, Object> kafka = scene.kafka();
    kafka.put("auto.offset.reset", "latest");

    RunningConsumer refusing = RunningConsumer.start(scene.builder().kafka(kafka).build());
    try (refusing) {
      assertThat(refusing.failure())
          .isInstanceOf(InboxConsumerException.class)
          .hasMessageContainingAll(scene.topic() + "-0", "--reset-offsets");
    }

    scene.resetOffset(3);
    scene.start(scene.builder().kafka(kafka));
    scene.awaitCommitted(4);
    assertThat(scene.effects()).as("the operator's offset is respected").containsExactly("3");
  }

  /** MirrorMaker copies the metadata of an offset to the renamed topic. */
  @ParameterizedTest
  @CsvSource({"2, true", "3, false"})
  void should_resume_on_a_renamed_mirror_if_the_database_has_its_checkpoint(
      int checkpoint, boolean resumes) throws Exception {
    RunningConsumer before = scene.start(scene.builder());
    send(0, 2);
    scene.awaitCommitted(2);
    before.close();
    String mirror = "primary." + scene.topic();
    stack.broker().createTopic(mirror, 1);
    for (String value : List.of("1", "2")) {
      scene.send(mirror, 0, "a", value, Map.of("id", UUID.randomUUID().toString()));
    }
    scene.flush();
    String metadata =
        "inbox checkpoint=%d cluster=primary topic=other consumer=%s"
            .formatted(checkpoint, scene.name());
    stack
        .admin()
        .alterConsumerGroupOffsets(
            scene.name(), Map.of(new TopicPartition(mirror, 0), new OffsetAndMetadata(1, metadata)))
        .all()
        .get();
    Map<String, Object> kafka = scene.kafka();
    kafka.put("auto.offset.reset", "latest");

    RunningConsumer after = scene.start(scene.builder().kafka(kafka).topics(mirror));

    if (resumes) {
      scene.awaitEffects(3);
      assertThat(scene.effects()).containsExactly("0", "1", "2");
    } else {
      assertThat(after.failure()).hasMessageContaining("restored");
    }
  }

  /** As in a failover to a lagging standby. With BATCH it falls between two batches. */
  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_reapply_in_order_when_it_happens_while_running(TransactionPer transactionPer)
      throws SQLException {
    AtomicBoolean armed = new AtomicBoolean();
    InboxListener restoresOnce =
        new InboxListener() {
          @Override
          public void applied(int firstTime, int duplicates, Duration took) {
            if (armed.getAndSet(false)) {
              restore();
            }
          }
        };
    Map<String, Object> kafka = scene.kafka();
    kafka.put("max.poll.records", 2);
    send(0, 1);
    scene.start(scene.builder().kafka(kafka).transactionPer(transactionPer).listener(restoresOnce));
    scene.awaitCommitted(1);
    backUp();
    armed.set(true);

    send(1, 5);

    scene.awaitCommitted(5);
    assertThat(armed).isFalse();
    assertThat(scene.effects()).containsExactly("0", "1", "2", "3", "4");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_reapply_the_loss_of_an_idle_partition_while_another_is_busy(boolean isParallel)
      throws SQLException {
    try (Scene two = new Scene(stack, 2)) {
      UUID id = UUID.randomUUID();
      two.send(1, "idle", "once", Map.of("id", id.toString()));
      two.flush();
      two.start(isParallel ? two.builder().parallelKeys(4) : two.builder());
      two.awaitCommitted(1);
      keepBusyUntil(two, () -> two.effectsOf("busy").size() > 10);

      stack.execute(
          """
          DELETE FROM effect WHERE message_id = '%1$s'; DELETE FROM inbox WHERE message_id = '%1$s';
          UPDATE inbox_progress SET finished_to = 0, started_to = 0 WHERE consumer = '%2$s' AND partition = 1
          """
              .formatted(id, two.name()));

      keepBusyUntil(two, () -> two.effectsOf("idle").equals(List.of("once")));
    }
  }

  private static void keepBusyUntil(Scene scene, BooleanSupplier condition) {
    Wait.require(
        "the effects beside a busy partition",
        Scene.PATIENCE,
        () -> {
          scene.send(0, "busy", "next", Map.of("id", UUID.randomUUID().toString()));
          scene.flush();
          return condition.getAsBoolean();
        });
  }

  private void consumeAndRestore(int inBackup) throws SQLException {
    RunningConsumer running = scene.start(scene.builder());
    send(0, inBackup);
    scene.awaitCommitted(inBackup);
    backUp();
    send(inBackup, 4);
    scene.awaitCommitted(4);
    running.close();
    restore();
    assertThat(scene.effects()).hasSize(inBackup);
  }

  private void send(int from, int to) {
    IntStream.range(from, to).forEach(value -> scene.send("a", "" + value));
    scene.flush();
  }

  private static void backUp() throws SQLException {
    for (String table : TABLES) {
      stack.execute(
          "DROP TABLE IF EXISTS backup_%1$s; CREATE TABLE backup_%1$s AS TABLE %1$s"
              .formatted(table));
    }
  }

  private static void restore() {
    try {
      for (String table : TABLES) {
        stack.execute(
            "TRUNCATE %1$s; INSERT INTO %1$s OVERRIDING SYSTEM VALUE TABLE backup_%1$s"
                .formatted(table));
      }
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
