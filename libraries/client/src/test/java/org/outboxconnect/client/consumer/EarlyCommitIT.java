package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.Queries;
import org.postgresql.ds.PGSimpleDataSource;

/** Transactions that end before all their records have run. */
@Tag("extended")
class EarlyCommitIT {

  /** With transactions of 1, 4, 16 and 64 records before it, this one is inside a large one. */
  private static final int FIRST_SLOW = 90;

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final AtomicReference<InboxConsumer> consumer = new AtomicReference<>();

  @Test
  void should_commit_each_call_when_the_handler_suddenly_becomes_slow() {
    for (int i = 0; i < 95; i++) {
      UUID id = scene.send("a", "" + i);
      if (i == FIRST_SLOW + 1) {
        scene.send(id, "a", "" + i);
        scene.send("a", "filtered");
      }
    }
    scene.flush();
    AtomicInteger duplicates = new AtomicInteger();
    AtomicInteger unhandled = new AtomicInteger();

    scene.start(
        closingAt(-1)
            .filter(message -> !"filtered".equals(message.value()))
            .listener(
                new InboxListener() {
                  @Override
                  public void applied(int firstTime, int skipped, Duration took) {
                    duplicates.addAndGet(skipped);
                  }

                  @Override
                  public void unhandled(RecordPosition position, String eventType) {
                    unhandled.incrementAndGet();
                  }
                }));
    scene.awaitCommitted(97);

    assertThat(calls).isEqualTo(numbers(0, 95));
    assertThat(scene.effects()).isEqualTo(numbers(FIRST_SLOW, 95));
    assertThat(stack.query("SELECT DISTINCT received_at FROM inbox" + ofSlowCalls())).hasSize(5);
    assertThat(duplicates).hasValue(1);
    assertThat(unhandled).hasValue(1);
  }

  /** A whole poll has no time limit, so only the stop can end its transaction. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_commit_exactly_the_calls_that_have_run_when_it_stops(boolean wholePoll) {
    send(130);
    InboxConsumer.Builder builder = closingAt(FIRST_SLOW + 1);
    if (wholePoll) {
      builder.transactionPer(TransactionPer.BATCH);
    }

    assertThat(RunningConsumer.start(builder.build(), consumer).failure()).isNull();

    assertThat(calls).hasSizeBetween(FIRST_SLOW + 2, 120).isEqualTo(numbers(0, calls.size()));
    assertStoredUpTo(calls.size());
    assertThatRestIsApplied(130);
  }

  @Test
  void should_roll_back_and_commit_smaller_transactions_when_it_may_not_delete_ids()
      throws SQLException {
    stack.execute(
        """
        CREATE ROLE no_delete LOGIN PASSWORD 'no_delete';
        GRANT SELECT, INSERT ON inbox, effect TO no_delete;
        GRANT SELECT, INSERT, UPDATE, DELETE ON inbox_progress, inbox_attempt, inbox_parked TO no_delete\
        """);
    PGSimpleDataSource source = stack.dataSource();
    source.setUser("no_delete");
    source.setPassword("no_delete");
    send(130);
    InboxConsumer.Builder builder = closingAt(FIRST_SLOW + 8).dataSource(source);

    assertThat(RunningConsumer.start(builder.build(), consumer).failure()).isNull();

    int committed = Math.toIntExact(scene.committed().get(0));
    assertThat(calls).filteredOn(("" + FIRST_SLOW)::equals).as("rolled back").hasSizeGreaterThan(1);
    assertThat(committed).isBetween(FIRST_SLOW + 8, 120);
    assertStoredUpTo(committed);
    assertThatRestIsApplied(130);
  }

  /** Only the slow calls write an effect, so that the others are certain to be fast. */
  private InboxConsumer.Builder closingAt(int closing) {
    return scene
        .builder()
        .handler((connection, message) -> {
          calls.add(message.value());
          int number = Integer.parseInt(message.value());
          if (number == closing) {
            consumer.get().close();
          }
          if (number >= FIRST_SLOW) {
            scene.effect(connection, message);
            Queries.execute(connection, "SELECT pg_sleep(0.2)");
          }
        });
  }

  private void assertStoredUpTo(int end) {
    String own = " WHERE consumer = '%s'".formatted(scene.name());
    assertThat(scene.effects()).isEqualTo(numbers(FIRST_SLOW, end));
    assertThat(stack.query("SELECT message_id FROM inbox" + own)).hasSize(end);
    assertThat(stack.query("SELECT finished_to || ' ' || started_to FROM inbox_progress" + own))
        .containsExactly(end + " " + end);
    assertThat(scene.committed()).isEqualTo(Map.of(0, (long) end));
  }

  private void assertThatRestIsApplied(int records) {
    scene.start(scene.builder());
    scene.awaitCommitted(records);
    assertThat(scene.effects()).isEqualTo(numbers(FIRST_SLOW, records));
  }

  private String ofSlowCalls() {
    return " JOIN effect USING (message_id) WHERE scene = '%s'".formatted(scene.name());
  }

  private void send(int records) {
    numbers(0, records).forEach(number -> scene.send("a", number));
    scene.flush();
  }

  private static List<String> numbers(int first, int end) {
    return IntStream.range(first, end).mapToObj(Integer::toString).toList();
  }
}
