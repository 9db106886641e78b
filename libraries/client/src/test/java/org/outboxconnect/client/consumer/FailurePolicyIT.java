package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** Handlers that wait for a dependency, reject a record or hang. */
@Tag("extended")
class FailurePolicyIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 2);

  private final AtomicBoolean isDown = new AtomicBoolean(true);
  private final AtomicInteger refusals = new AtomicInteger();

  private void callDependency(Connection connection, InboxMessage message) throws SQLException {
    scene.effect(connection, message);
    if (message.partition() == 0 && isDown.get()) {
      refusals.incrementAndGet();
      throw new UncheckedIOException(new ConnectException("secret"));
    }
  }

  private void send(int partition, String value) {
    scene.send(partition, value, value, Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
  }

  private static void await(String what, BooleanSupplier condition) {
    Wait.require(what, Scene.PATIENCE, condition::getAsBoolean);
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_pause_only_the_partition_whose_dependency_is_down(TransactionPer scope) {
    send(0, "first");
    send(0, "second");
    InboxConsumer consumer =
        scene
            .start(scene.builder().transactionPer(scope).attempts(2).handler(this::callDependency))
            .consumer();
    await("more refusals than attempts", () -> refusals.get() > 6);

    send(1, "other");
    scene.awaitEffects(1);
    assertThat(consumer.state().waitingPartitions()).containsExactly(scene.topic() + "-0");
    isDown.set(false);

    scene.awaitCommitted(3);
    assertThat(scene.effects()).containsExactly("other", "first", "second");
    assertThat(scene.parked()).isEmpty();
    assertThat(scene.attempts()).isEmpty();
    assertThat(consumer.state().waitingPartitions()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_pause_only_the_partition_that_waits_for_its_next_attempt(TransactionPer scope) {
    send(0, "poison");
    send(0, "behind");
    send(1, "beside");
    scene.start(
        scene
            .builder()
            .transactionPer(scope)
            .backoff(Duration.ofHours(1), Duration.ofHours(1))
            .failurePolicy((message, failure) -> FailureAction.RETRY)
            .handler(this::callDependency));
    await(
        "the first attempt",
        () -> scene.attempts().equals(List.of("1 java.io.UncheckedIOException")));
    send(1, "later");

    scene.awaitEffects(2);
    assertThat(scene.effects()).containsExactly("beside", "later");
    assertThat(scene.attempts()).containsExactly("1 java.io.UncheckedIOException");
  }

  @Test
  void should_make_a_record_wait_for_the_maximum_only_once() {
    List.of("down 1", "up 1", "down 2", "up 2", "down 3", "up 3").forEach(value -> send(0, value));
    List<String> calls = new CopyOnWriteArrayList<>();
    scene.start(
        scene
            .builder()
            .attempts(1)
            .transactionPer(TransactionPer.RECORD)
            .maxWait(Duration.ofSeconds(1))
            .handler((connection, message) -> {
              calls.add(message.value());
              if (message.value().startsWith("down")) {
                throw new UnknownHostException();
              }
            }));
    scene.awaitCommitted(6);
    assertThat(calls)
        .containsOnlyOnce("down 2", "down 3")
        .filteredOn("down 1"::equals)
        .hasSizeGreaterThan(1);

    send(0, "down 4"); // it has not waited yet
    scene.awaitCommitted(7);
    assertThat(calls).filteredOn("down 4"::equals).hasSizeGreaterThan(1);
  }

  @Test
  void should_count_attempts_after_one_wait_per_outage_and_redrive_on_schedule() {
    List<DeadLetterNotice> notices = new CopyOnWriteArrayList<>();
    IntStream.range(0, 3).forEach(number -> send(0, "" + number));
    scene.start(
        scene
            .builder()
            .attempts(2)
            .maxWait(Duration.ofMillis(300))
            .redriveEvery(Duration.ofSeconds(1))
            .onDeadLetter(notices::add)
            .handler(this::callDependency));
    await("three notices", () -> notices.size() == 3);
    assertThat(notices)
        .allSatisfy(
            notice -> assertThat(notice.failure()).hasCauseInstanceOf(ConnectException.class))
        .extracting(notice -> notice.message().value() + " " + notice.attempts())
        .containsExactly("0 2", "1 2", "2 2");

    isDown.set(false);

    scene.awaitEffects(3);
    assertThat(scene.effects()).containsExactlyInAnyOrder("0", "1", "2");
  }

  @Test
  void should_dead_letter_at_once_if_the_policy_says_so() {
    send(0, "invalid");

    scene.start(
        scene
            .builder()
            .failurePolicy((message, failure) -> FailureAction.DEAD_LETTER)
            .handler(this::callDependency));

    scene.awaitCommitted(1);
    assertThat(scene.parked()).containsExactly("invalid failed 1 java.io.UncheckedIOException");
    assertThat(refusals).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_end_a_handler_that_hangs(boolean inDatabase) {
    send(0, "hangs");
    send(0, "next");

    scene.start(
        scene
            .builder()
            .attempts(1)
            .transactionPer(TransactionPer.RECORD)
            .timeout(Duration.ofSeconds(2))
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if (message.value().equals("next")) {
                return;
              }
              try (Statement statement = connection.createStatement()) {
                statement.execute(inDatabase ? "SELECT pg_sleep(600)" : "SELECT 1");
                new CountDownLatch(1).await();
              } catch (InterruptedException swallowed) {
                refusals.incrementAndGet();
              }
            }));

    scene.awaitCommitted(2);
    assertThat(scene.effects()).containsExactly("next");
    assertThat(scene.parked()).singleElement().asString().contains("hangs failed 1", "Timeout");
  }
}
