package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.consumer.Scene.header;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;

/** A record that takes the process with it: each attempt ends in a real process that is gone. */
@Tag("ci")
@DisplayNameGeneration(ReplaceUnderscores.class)
class CrashIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  /** Alone, the three ends are the three attempts; in a batch, the first one blames nobody. */
  @ParameterizedTest
  @CsvSource({"BATCH, 0, 3", "BATCH, 20, 4", "RECORD, 20, 4"})
  void should_set_the_record_aside_when_it_has_ended_the_process_often_enough(
      TransactionPer transactionPer, int others, int expectedEnds) {
    IntStream.range(0, others / 2).forEach(i -> scene.send("key-" + i, "" + i));
    scene.send("bad", "poison");
    IntStream.range(others / 2, others).forEach(i -> scene.send("key-" + i, "" + i));
    scene.flush();

    int ends = 0;
    while (ends <= expectedEnds && diesWithinAMinute(transactionPer)) {
      ends++;
    }

    assertThat(ends).isEqualTo(expectedEnds);
    assertThat(scene.parked())
        .containsExactly("bad process_ended 3 the process exited while handling the record");
    assertThat(header(scene.deadLetters().get(0), "inbox.dead.reason")).isEqualTo("process_ended");
    assertThat(scene.attempts()).isEmpty();
    assertThat(scene.effects())
        .containsExactlyElementsOf(IntStream.range(0, others).mapToObj(i -> "" + i).toList());
  }

  /** Runs until the process has died, or has handled everything and was ended by us. */
  private boolean diesWithinAMinute(TransactionPer transactionPer) {
    long all = scene.records(scene.topic()).size();
    try (ChildProcess process = start(transactionPer)) {
      while (process.isAlive()
          && scene.committed().values().stream().mapToLong(Long::longValue).sum() < all) {
        process.awaitExit(Duration.ofMillis(50));
      }
      if (process.isAlive()) {
        return false;
      }
      assertThat(process.exitCode()).hasValue(137);
      assertThat(process.logTail(5)).contains("halting");
      return true;
    }
  }

  /** The control: without crashes the attempts of the same process are counted in the same row. */
  @Test
  void should_go_on_counting_in_another_process_when_this_one_has_failed() {
    scene.send("bad", "poison");
    scene.flush();
    InboxConsumer.Builder patient =
        scene
            .builder()
            .attempts(3)
            .backoff(Duration.ofMinutes(5), Duration.ofMinutes(5))
            .handler(
                (connection, message) -> {
                  throw new IllegalStateException();
                });
    RunningConsumer first = scene.start(patient);
    Wait.require(
        "the first failure",
        Scene.PATIENCE,
        () -> scene.attempts().equals(List.of("1 java.lang.IllegalStateException")));
    first.close();

    assertThat(diesWithinAMinute(TransactionPer.BATCH)).isTrue();
    assertThat(scene.attempts()).containsExactly("2 none");
    assertThat(diesWithinAMinute(TransactionPer.BATCH)).isTrue();
    assertThat(diesWithinAMinute(TransactionPer.BATCH)).isFalse();
    assertThat(scene.parked())
        .containsExactly("bad process_ended 3 the process exited while handling the record");
  }

  private ChildProcess start(TransactionPer transactionPer) {
    String url =
        "%s?user=%s&password=%s"
            .formatted(
                stack.postgres().jdbcUrl(), stack.postgres().user(), stack.postgres().password());
    return ChildProcess.start(
        "consumer",
        JavaCommand.of(System.getProperty("java.class.path"), DyingConsumer.class.getName())
            .arguments(stack.broker().bootstrapServers(), url, scene.name(), transactionPer.name()),
        Map.of(),
        stack.folder().path(),
        stack.folder().log(scene.name()));
  }
}
