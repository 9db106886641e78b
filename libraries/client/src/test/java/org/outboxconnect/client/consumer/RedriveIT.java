package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The way back from the dead-letter topic. */
@Tag("extended")
class RedriveIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 2);
  private final Set<String> poison = ConcurrentHashMap.newKeySet();

  @Test
  void should_apply_in_order_what_was_set_aside_and_leave_nothing_behind() {
    poison.add("2");
    sendAndSetAside(3, "a 1", "a 2", "a 3", "a 4", "b 1");
    assertThat(scene.effectsOf("a")).containsExactly("1");

    poison.clear();
    RedriveResult result = DeadLetters.redrive(builder());

    assertThat(result).isEqualTo(new RedriveResult(3, 0, 0, 0));
    assertThat(scene.effectsOf("a")).containsExactly("1", "2", "3", "4");
    assertThat(scene.parked()).isEmpty();
    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 0, 0, 0));
    scene.send("a", "5");
    scene.flush();
    scene.awaitEffects(6);
    assertThat(scene.effectsOf("a")).containsExactly("1", "2", "3", "4", "5");
  }

  @Test
  void should_keep_what_fails_again_and_what_waits_for_it() {
    poison.addAll(List.of("2", "7"));
    sendAndSetAside(6, "a 1", "a 2", "a 3", "b 7", "b 8", "a 4", "b 9");
    assertThat(scene.effects()).containsExactly("1");

    poison.remove("7");
    RedriveResult result = DeadLetters.redrive(builder());

    assertThat(result).isEqualTo(new RedriveResult(3, 0, 1, 3));
    assertThat(scene.effectsOf("a")).containsExactly("1");
    assertThat(scene.effectsOf("b")).containsExactly("7", "8", "9");
    assertThat(scene.parked())
        .containsExactlyInAnyOrder(
            "a failed 3 java.lang.IllegalArgumentException", "a waits 0", "a waits 0");
  }

  /** As after the topic was given more partitions. */
  @Test
  void should_wait_for_an_earlier_record_of_the_key_in_another_partition() {
    poison.add("1");
    scene.start(builder());
    scene.send(0, "a", "1", Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
    scene.awaitParked(1);
    scene.send(1, "a", "2", Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
    scene.awaitParked(2);

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 0, 1, 2));
    poison.clear();
    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(scene.effects()).containsExactly("1", "2");
  }

  @Test
  void should_go_on_with_the_key_when_later_records_pass() {
    poison.addAll(List.of("1", "2"));
    InboxConsumer.Builder passing = builder().keyPolicy(KeyPolicy.PASS);
    send("a 1", "a 2", "a 3");
    scene.start(passing);
    scene.awaitCommitted(3);

    poison.remove("2");

    assertThat(DeadLetters.redrive(passing)).isEqualTo(new RedriveResult(1, 0, 1, 1));
    assertThat(scene.effectsOf("a")).containsExactly("3", "2");
  }

  @Test
  void should_go_on_with_a_key_when_a_record_is_given_up() throws SQLException {
    poison.add("1");
    sendAndSetAside(3, "a 1", "a 2", "a 3");
    stack.execute(
        "DELETE FROM inbox_parked WHERE consumer = '%s' AND reason = 'failed'"
            .formatted(scene.name()));

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(2, 0, 0, 0));
    assertThat(scene.effectsOf("a")).containsExactly("2", "3");
  }

  @Test
  void should_apply_once_when_two_redrive_at_the_same_time_as_the_consumer() throws Exception {
    poison.add("1");
    String[] values = new String[40];
    for (int i = 0; i < values.length; i++) {
      values[i] = "a " + (i + 1);
    }
    sendAndSetAside(40, values);
    poison.clear();

    var other = CompletableFuture.supplyAsync(() -> DeadLetters.redrive(builder()));
    RedriveResult mine = DeadLetters.redrive(builder());

    assertThat(mine.applied() + other.get().applied()).isEqualTo(40);
    assertThat(mine.failed() + other.get().failed()).isZero();
    assertThat(scene.effectsOf("a")).hasSize(40).doesNotHaveDuplicates();
    assertThat(scene.effectsOf("a").stream().map(Integer::valueOf)).isSorted();
  }

  @Test
  void should_count_as_failed_what_can_not_be_read_and_as_duplicate_what_was_applied()
      throws SQLException {
    poison.add("2");
    scene.send(0, "x", "no id", Map.of());
    sendAndSetAside(2, "a 2");
    stack.execute(
        "INSERT INTO inbox (consumer, message_id) SELECT consumer, message_id FROM inbox_parked"
            + " WHERE message_key = 'a' AND consumer = '%s'".formatted(scene.name()));

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 1, 1, 1));
    assertThat(scene.effects()).isEmpty();
  }

  /** The control deletes from the inbox alone. */
  @ParameterizedTest
  @CsvSource({
    "SELECT inbox_prune('30 days'), 1",
    "DELETE FROM inbox WHERE received_at < now() - interval '30 days', 2"
  })
  void should_not_apply_again_what_was_applied_as_a_repeat_and_pruned(String pruning, int effects)
      throws SQLException {
    InboxConsumer.Builder passing = builder().keyPolicy(KeyPolicy.PASS);
    poison.addAll(List.of("1", "2"));
    UUID id = scene.send("a", "1");
    send("b 2");
    scene.start(passing);
    scene.awaitParked(2);
    poison.clear();
    scene.send(id, "a", "1");
    scene.awaitEffects(1);
    stack.execute(
        "UPDATE inbox SET received_at = '2020-01-01' WHERE message_id = '%s'".formatted(id));

    stack.execute(pruning);

    assertThat(DeadLetters.redrive(passing).left()).isZero();
    assertThat(scene.effectsOf("a")).hasSize(effects);
    assertThat(scene.effectsOf("b")).containsExactly("2");
  }

  /** As after a topic was deleted and made again: the dead letter is that of another record. */
  @Test
  void should_leave_a_row_alone_when_another_message_had_its_offset() throws SQLException {
    poison.add("1");
    sendAndSetAside(1, "a 1");
    poison.clear();
    stack.execute(
        "UPDATE inbox_parked SET message_id = gen_random_uuid() WHERE consumer = '%s'"
            .formatted(scene.name()));

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(0, 0, 0, 1));
    assertThat(scene.effects()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"first, 0", "0, 99999999999999999999"})
  void should_pass_over_a_dead_letter_that_names_no_place(String partition, String offset) {
    Map<String, String> headers =
        Map.of(
            "inbox.dead.consumer",
            scene.name(),
            "inbox.dead.topic",
            scene.topic(),
            "inbox.dead.partition",
            partition,
            "inbox.dead.offset",
            offset);
    scene.send(scene.deadLetterTopic(), null, "a", "foreign", headers);
    poison.add("1");
    sendAndSetAside(1, "a 1");
    poison.clear();

    assertThat(DeadLetters.redrive(builder())).isEqualTo(new RedriveResult(1, 0, 0, 0));
  }

  @Test
  void should_say_what_is_missing_when_the_topic_does_not_exist() {
    poison.add("1");
    sendAndSetAside(1, "a 1");

    assertThatThrownBy(() -> DeadLetters.redrive(builder().deadLetterTopic("nowhere")))
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContaining("nowhere");
    assertThat(scene.parked()).hasSize(1);
  }

  @Test
  void should_end_and_blame_no_record_when_it_is_interrupted() throws Exception {
    poison.add("1");
    sendAndSetAside(1, "a 1");
    List<String> before = scene.parked();
    BlockingQueue<Thread> busy = new ArrayBlockingQueue<>(1);
    CompletableFuture<RedriveResult> redrive =
        InBackground.call(
            "redrive",
            () ->
                DeadLetters.redrive(
                    builder()
                        .handler((connection, message) -> {
                          busy.add(Thread.currentThread());
                          new CountDownLatch(1).await();
                        })));
    busy.take().interrupt();

    assertThatThrownBy(redrive::get)
        .hasCauseInstanceOf(InboxConsumerException.class)
        .hasMessageContaining("The redrive was interrupted");
    assertThat(scene.parked()).isEqualTo(before);
  }

  private void sendAndSetAside(int number, String... keysAndValues) {
    send(keysAndValues);
    scene.start(builder());
    scene.awaitParked(number);
    assertThat(scene.parked()).hasSize(number);
  }

  private void send(String... keysAndValues) {
    for (String keyAndValue : keysAndValues) {
      String[] parts = keyAndValue.split(" ", 2);
      scene.send(parts[0], parts[1]);
    }
    scene.flush();
  }

  private InboxConsumer.Builder builder() {
    return scene.builder().attempts(2).handler(this::handle);
  }

  private void handle(Connection connection, InboxMessage message) throws SQLException {
    scene.effect(connection, message);
    if (poison.contains(message.value())) {
      throw new IllegalArgumentException();
    }
  }
}
