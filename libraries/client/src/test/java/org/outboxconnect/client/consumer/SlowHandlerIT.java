package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.CapturedLog;
import org.outboxconnect.stack.process.Wait;

/** The size of the default transaction, with a handler that takes as long as a remote call. */
@Tag("extended")
class SlowHandlerIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();

  @AutoClose private final Scene scene = new Scene(stack, 3);

  /** The number of handler calls in each committed transaction. */
  private final List<Integer> calls = new CopyOnWriteArrayList<>();

  private final InboxListener listener =
      new InboxListener() {
        @Override
        public void applied(int firstTime, int duplicates, Duration took) {
          calls.add(firstTime);
        }
      };

  @Test
  void should_apply_a_backlog_when_three_consumers_update_shared_rows() throws SQLException {
    stack.execute("CREATE TABLE stock AS SELECT id, 0 AS sold FROM generate_series(0, 199) AS id");
    InboxConsumer.Builder builder =
        scene
            .builder()
            .listener(listener)
            .handler((connection, message) -> {
              execute(connection, "UPDATE stock SET sold = sold + 1 WHERE id = " + message.value());
              execute(connection, "SELECT pg_sleep(0.05)");
            });
    IntStream.range(0, 3).forEach(i -> scene.start(builder));
    Wait.require("three members", Scene.PATIENCE, () -> scene.members() == 3);
    Random random = new Random(1);
    IntStream.range(0, 450).forEach(i -> send(i % 3, random.nextInt(200)));
    scene.flush();

    scene.awaitCommitted(450);

    assertThat(stack.query("SELECT sum(sold) FROM stock")).containsExactly("450");
    assertThat(calls).as("the calls whose locks a request waits for").allMatch(count -> count <= 2);
  }

  @Test
  void should_keep_transactions_short_when_new_records_follow_many_duplicates() {
    UUID repeated = UUID.randomUUID();
    IntStream.range(0, 300).forEach(i -> scene.send(repeated, "a", "0"));
    IntStream.rangeClosed(1, 20).forEach(i -> scene.send("a", "" + i));
    scene.flush();
    AtomicInteger handled = new AtomicInteger();

    scene.start(
        scene
            .builder()
            .listener(listener)
            .handler((connection, message) -> {
              handled.incrementAndGet();
              scene.effect(connection, message);
              execute(connection, "SELECT pg_sleep(0.05)");
            }));
    scene.awaitCommitted(320);

    assertThat(scene.effects()).isEqualTo(numbers(21));
    assertThat(handled).hasValue(21);
    assertThat(calls).hasSizeLessThan(60).allMatch(count -> count <= 2);
  }

  @Test
  void should_continue_record_by_record_after_a_deadlock_and_warn_of_repeated_ones() {
    IntStream.range(0, 60).forEach(i -> send(0, i));
    scene.flush();
    AtomicInteger deadlocks = new AtomicInteger();
    List<Integer> afterDeadlock = new CopyOnWriteArrayList<>();

    scene.start(
        scene
            .builder()
            .listener(
                new InboxListener() {
                  @Override
                  public void applied(int firstTime, int duplicates, Duration took) {
                    (deadlocks.get() == 0 ? calls : afterDeadlock).add(firstTime);
                  }
                })
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if (message.offset() == 40 && deadlocks.incrementAndGet() <= 3) {
                execute(connection, "DO $$ BEGIN RAISE deadlock_detected; END $$");
              }
            }));
    scene.awaitCommitted(60);

    assertThat(scene.effects()).isEqualTo(numbers(60));
    assertThat(calls).as("before the deadlock").anyMatch(count -> count > 1);
    assertThat(afterDeadlock).hasSizeGreaterThanOrEqualTo(20).containsOnly(1);
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("WARNING"))
        .singleElement()
        .asString()
        .contains("3 deadlocks");
  }

  @Test
  void should_keep_a_whole_poll_in_one_transaction_when_that_is_asked_for() {
    IntStream.range(0, 5).forEach(i -> send(0, i));
    scene.flush();

    scene.start(
        scene
            .builder()
            .transactionPer(TransactionPer.BATCH)
            .listener(listener)
            .handler((connection, message) -> execute(connection, "SELECT pg_sleep(0.05)")));
    scene.awaitCommitted(5);

    assertThat(calls).containsExactly(5);
  }

  private void send(int partition, int value) {
    scene.send(partition, "k" + value, "" + value, Map.of("id", UUID.randomUUID().toString()));
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
