package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.consumer.Scene.header;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/** A record that takes the process with it: each attempt ends in a real process that is gone. */
@Tag("extended")
class CrashIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  /** The first crash blames nobody, because several records were in flight. */
  @ParameterizedTest
  @CsvSource({"BATCH, 20, 4", "RECORD, 20, 4", "PARALLEL, 20, 4"})
  void should_set_the_record_aside_when_it_has_ended_the_process_often_enough(
      String mode, int others, int expectedEnds) {
    IntStream.range(0, others / 2).forEach(i -> scene.send("key-" + i, "" + i));
    scene.send("bad", "poison");
    IntStream.range(others / 2, others).forEach(i -> scene.send("key-" + i, "" + i));
    scene.flush();

    for (int end = 0; end < expectedEnds; end++) {
      crash(mode);
    }
    finish(mode, others + 1);

    assertThat(scene.parked())
        .containsExactly("bad process_ended 2 the process exited while handling the record");
    assertThat(header(scene.deadLetters().get(0), "inbox.dead.reason")).isEqualTo("process_ended");
    assertThat(scene.attempts()).isEmpty();
    List<String> expected = IntStream.range(0, others).mapToObj(i -> "" + i).toList();
    assertThat(scene.effects()).containsExactlyInAnyOrderElementsOf(expected);
    if (!mode.equals(DyingConsumer.PARALLEL)) {
      assertThat(scene.effects()).isEqualTo(expected);
    }
  }

  private void crash(String mode) {
    try (ChildProcess process = DyingConsumer.start(stack, scene, mode, "classic")) {
      assertThat(process.awaitExit(Duration.ofMinutes(2))).as("the process has ended").isTrue();
      assertThat(process.exitCode()).hasValue(137);
      assertThat(process.logTail(5)).contains("halting");
    }
  }

  /** This consumer would apply the poison, so one attempt too many shows as an effect. */
  private void finish(String mode, int records) {
    InboxConsumer.Builder builder = scene.builder().attempts(DyingConsumer.ATTEMPTS);
    scene.start(
        mode.equals(DyingConsumer.PARALLEL)
            ? builder.parallelKeys(4)
            : builder.transactionPer(TransactionPer.valueOf(mode)));
    scene.awaitCommitted(records);
  }

  /** The control: without crashes the attempts of the same process are counted in the same row. */
  @Test
  void should_go_on_counting_in_another_process_when_this_one_has_failed() {
    scene.send("bad", "poison");
    scene.flush();
    InboxConsumer.Builder patient =
        scene
            .builder()
            .attempts(DyingConsumer.ATTEMPTS)
            .backoff(Duration.ofMinutes(5), Duration.ofMinutes(5))
            .handler((connection, message) -> {
              throw new IllegalStateException();
            });
    RunningConsumer first = scene.start(patient);
    Wait.require(
        "the first failure",
        Scene.PATIENCE,
        () -> scene.attempts().equals(List.of("1 java.lang.IllegalStateException")));
    first.close();

    crash("BATCH");
    assertThat(scene.attempts()).containsExactly("2 none");
    finish("BATCH", 1);
    assertThat(scene.parked())
        .containsExactly("bad process_ended 2 the process exited while handling the record");
  }
}
