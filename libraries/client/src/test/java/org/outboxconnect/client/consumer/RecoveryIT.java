package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which records run alone after a crash, without parallel keys. An {@link Error} of the handler
 * ends a consumer, and leaves the same rows as the end of its process.
 */
@Tag("extended")
class RecoveryIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  /** The records whose attempt was counted before their call, because they ran alone. */
  private final List<Long> alone = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @ValueSource(strings = {"default", "BATCH", "RECORD"})
  void should_run_no_record_alone_after_one_crash(String mode) {
    send(30);
    crash(mode, 10);

    finish(mode, 30);

    assertThat(alone).isEmpty();
    assertThat(scene.effects()).isEqualTo(numbers(30));
  }

  @Test
  void should_run_only_the_last_transaction_alone_after_two_crashes() {
    send(30);
    crash("RECORD", 10);
    crash("RECORD", 12);

    finish("default", 30);

    assertThat(alone).containsExactly(12L);
    assertThat(scene.effects()).isEqualTo(numbers(30));
    assertThat(scene.parked()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "BATCH", "RECORD"})
  void should_dead_letter_only_the_record_that_ends_the_process(String mode) {
    send(30);
    crash(mode, 10);
    crash(mode, 10);
    assertThat(alone).isEmpty();
    crash(mode, 10);

    finish(mode, 30);

    assertThat(scene.parked()).singleElement().asString().startsWith("k10 process_ended 1");
    assertThat(scene.effects()).hasSize(29).doesNotContain("10").doesNotHaveDuplicates();
    assertThat(alone).contains(10L);
    if (!mode.equals("BATCH")) {
      assertThat(alone).doesNotContain(0L, 29L);
    }
  }

  @Test
  void should_dead_letter_such_a_record_below_the_mark_of_a_log_that_was_truncated()
      throws SQLException {
    send(30);
    crash("RECORD", 0);
    stack.execute(
        "UPDATE inbox_progress SET finished_to = 15, started_to = 16 WHERE topic = '%s'"
            .formatted(scene.topic()));
    crash("default", 12);

    finish("default", 30);

    assertThat(scene.parked()).singleElement().asString().startsWith("k12 process_ended 1");
    assertThat(scene.effects()).hasSize(29).doesNotContain("12").doesNotHaveDuplicates();
  }

  private void crash(String mode, long offset) {
    RunningConsumer running = RunningConsumer.start(builder(mode, offset).build());
    assertThat(running.failure()).hasRootCauseInstanceOf(OutOfMemoryError.class);
  }

  private void finish(String mode, int records) {
    scene.start(builder(mode, -1));
    scene.awaitCommitted(records);
    assertThat(scene.attempts()).isEmpty();
  }

  /** With one attempt, any crash that counted against an innocent record would dead-letter it. */
  private InboxConsumer.Builder builder(String mode, long fatalOffset) {
    InboxConsumer.Builder builder =
        scene
            .builder()
            .attempts(1)
            .handler((connection, message) -> {
              if (!scene.attempts().isEmpty()) {
                alone.add(message.offset());
              }
              if (message.offset() == fatalOffset) {
                throw new OutOfMemoryError("as the test demands");
              }
              scene.effect(connection, message);
            });
    return mode.equals("default") ? builder : builder.transactionPer(TransactionPer.valueOf(mode));
  }

  private void send(int records) {
    numbers(records).forEach(number -> scene.send("k" + number, number));
    scene.flush();
  }

  private static List<String> numbers(int end) {
    return IntStream.range(0, end).mapToObj(Integer::toString).toList();
  }
}
