package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** A topic is deleted and recreated, so that other records have the same offsets. */
@Tag("extended")
class RecreatedTopicIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final Set<String> poison = ConcurrentHashMap.newKeySet();
  private final List<String> handled = new CopyOnWriteArrayList<>();

  @Test
  void should_apply_new_records_and_redrive_the_dead_letters_of_every_generation_in_order()
      throws Exception {
    poison.addAll(List.of("a1", "b1"));
    consume(builder(), "a1", "a2", "a3");
    recreate(scene.topic());
    consume(builder(), "c1", "a4", "b1");
    recreate(scene.topic());
    consume(builder(), "a5", "c2", "b2");
    assertThat(scene.effects()).containsExactly("c1", "c2");

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 0, 2, 7));
    poison.clear();
    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(7, 0, 0, 0));
    assertThat(scene.effectsOf("a")).containsExactly("a1", "a2", "a3", "a4", "a5");
    assertThat(scene.effectsOf("b")).containsExactly("b1", "b2");
  }

  @Test
  void should_dead_letter_a_record_without_id_at_the_offset_of_another() throws Exception {
    for (String value : List.of("old", "new")) {
      recreate(scene.topic());
      scene.send(0, "a", value, Map.of());
      RunningConsumer running = scene.start(builder());
      scene.awaitCommitted(1);
      running.close();
    }

    assertThat(scene.deadLetters()).hasSize(2);
  }

  /** The old record leaves rows in both inbox_attempt and inbox_progress. */
  @Test
  void should_give_a_record_all_its_attempts() throws Exception {
    poison.addAll(List.of("a1", "b1"));
    send("a1");
    RunningConsumer first =
        scene.start(builder().backoff(Duration.ofMinutes(5), Duration.ofMinutes(5)));
    Wait.require("the first failure", Scene.PATIENCE, () -> !scene.attempts().isEmpty());
    first.close();
    recreate(scene.topic());

    consume(builder(), "b1");

    assertThat(handled).containsExactly("a1", "b1", "b1");
    assertThat(scene.attempts()).isEmpty();
  }

  /** The new topic grows past the consumer's position before its next fetch. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void should_read_from_the_beginning_when_it_happens_during_a_batch(String protocol)
      throws Exception {
    CompletableFuture<Void> recreated = new CompletableFuture<>();
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.protocol", protocol);
    send("a1", "a2");
    scene.start(
        builder()
            .kafka(kafka)
            .handler((connection, message) -> {
              handle(connection, message);
              // Wait in the last call, because a rebalance ends a batch between two calls.
              if ("a2".equals(message.value())) {
                recreated.get();
              }
            }));
    Wait.require("the handler", Scene.PATIENCE, () -> handled.contains("a2"));

    recreate(scene.topic());
    send("b1", "b2", "b3");
    recreated.complete(null);

    scene.awaitEffects(5);
    assertThat(scene.effects()).containsExactlyInAnyOrder("a1", "a2", "b1", "b2", "b3");
  }

  /** As when an instance commits after the recreation and exits before it notices. */
  @Test
  void should_ignore_an_offset_that_was_committed_for_the_deleted_topic() throws Exception {
    consume(builder(), "a1");
    var stale =
        stack.admin().listConsumerGroupOffsets(scene.name()).partitionsToOffsetAndMetadata().get();
    recreate(scene.topic());
    stack.admin().alterConsumerGroupOffsets(scene.name(), stale).all().get();

    send("b1", "b2");
    scene.start(builder());

    scene.awaitEffects(3);
    assertThat(scene.effects()).containsExactlyInAnyOrder("a1", "b1", "b2");
  }

  @Test
  void should_refill_a_recreated_dead_letter_topic_when_the_offsets_are_reset() throws Exception {
    poison.add("a1");
    consume(builder(), "a1", "a2");
    poison.clear();
    recreate(scene.deadLetterTopic());
    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 0, 0, 2));

    scene.resetOffset(0);
    scene.start(builder());
    scene.awaitCommitted(2);

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(scene.effects()).containsExactly("a1", "a2");
  }

  private void recreate(String topic) throws Exception {
    stack.admin().deleteTopics(List.of(topic)).all().get();
    stack.broker().createTopic(topic, 1, Map.of("retention.ms", "-1"));
    if (topic.equals(scene.topic())) {
      Wait.require(
          "the deletion of the offsets", Scene.PATIENCE, () -> scene.committed().isEmpty());
    }
    scene.reconnect();
  }

  private void consume(InboxConsumer.Builder builder, String... values) {
    send(values);
    RunningConsumer running = scene.start(builder);
    scene.awaitCommitted(values.length);
    running.close();
  }

  /** The first letter is the key. */
  private void send(String... values) {
    for (String value : values) {
      scene.send(value.substring(0, 1), value);
    }
    scene.flush();
  }

  private InboxConsumer.Builder builder() {
    return scene.builder().attempts(2).handler(this::handle);
  }

  private void handle(Connection connection, InboxMessage message) throws SQLException {
    handled.add(message.value());
    scene.effect(connection, message);
    if (poison.contains(message.value())) {
      throw new IllegalArgumentException();
    }
  }
}
