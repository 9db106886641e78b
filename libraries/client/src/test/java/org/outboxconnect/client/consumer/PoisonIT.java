package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.consumer.Scene.header;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.EndedTransactionException;

/** Records that can't be handled, among others that can. */
@Tag("extended")
class PoisonIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private static final String POISON = "poison";

  @AutoClose private final Scene scene = new Scene(stack, 2);
  private final List<String> events = new CopyOnWriteArrayList<>();

  private final InboxListener listener =
      new InboxListener() {
        @Override
        public void attemptFailed(RecordPosition position, int attempt, Throwable failure) {
          events.add("failed " + attempt + " " + failure.getMessage());
        }

        @Override
        public void deadLettered(RecordPosition position, DeadLetterReason reason, int attempts) {
          events.add(reason + " " + attempts);
        }
      };

  /** Five in front and 45 behind on the key of the poison, and 50 on others. */
  private List<String> sendPoisonAmongGoodOnes() {
    List<String> good = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
    for (int i = 0; i < 100; i++) {
      if (i == 10) {
        scene.send("bad", POISON);
      }
      scene.send(i % 2 == 0 ? "bad" : "good-" + i % 5, good.get(i));
    }
    scene.flush();
    return good;
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_hold_back_the_key_only_when_later_records_wait(TransactionPer transactionPer) {
    List<String> good = sendPoisonAmongGoodOnes();

    scene.start(builder(transactionPer).keyPolicy(KeyPolicy.WAIT));
    scene.awaitCommitted(101);

    assertThat(scene.effectsOf("bad")).containsExactly("0", "2", "4", "6", "8");
    assertThat(scene.effects())
        .containsExactlyInAnyOrderElementsOf(
            good.stream()
                .filter(value -> Integer.parseInt(value) % 2 == 1 || Integer.parseInt(value) < 10)
                .toList());
    assertThat(scene.parked())
        .hasSize(46)
        .first()
        .isEqualTo("bad failed 3 java.lang.IllegalArgumentException");
    assertThat(scene.parked().stream().skip(1)).allMatch("bad waits 0"::equals);
    assertThat(scene.deadLetters()).hasSize(46);
    assertThat(scene.attempts()).isEmpty();
    assertThat(events.subList(0, 4))
        .containsExactly(
            "failed 1 not this one", "failed 2 not this one", "failed 3 not this one", "FAILED 3");
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_go_on_with_the_key_when_later_records_pass(TransactionPer transactionPer) {
    List<String> good = sendPoisonAmongGoodOnes();

    scene.start(builder(transactionPer).keyPolicy(KeyPolicy.PASS));
    scene.awaitCommitted(101);

    assertThat(scene.effects()).containsExactlyInAnyOrderElementsOf(good);
    assertThat(scene.effectsOf("bad").stream().map(Integer::valueOf)).isSorted();
    assertThat(scene.parked()).containsExactly("bad failed 3 java.lang.IllegalArgumentException");
    assertThat(scene.deadLetters()).hasSize(1);
  }

  @Test
  void should_keep_waiting_after_a_restart_and_on_no_other_key() {
    scene.send("bad", POISON);
    scene.flush();
    scene.start(builder(TransactionPer.BATCH)).close();
    scene.start(builder(TransactionPer.BATCH));
    scene.awaitParked(1);

    scene.send("bad", "later");
    scene.send("good", "1");
    scene.send(null, null, "no key", Map.of("id", UUID.randomUUID().toString()));
    scene.flush();
    scene.awaitParked(2);
    scene.awaitCommitted(4);

    assertThat(scene.effects()).containsExactlyInAnyOrder("1", "no key");
  }

  @Test
  void should_keep_all_that_the_record_had_and_say_why_it_is_there() {
    UUID id = UUID.randomUUID();
    Map<String, String> headers = Map.of("id", id.toString(), "traceparent", "00-x");
    scene.send(1, "bad", POISON, headers);
    scene.flush();

    scene.start(builder(TransactionPer.BATCH));
    scene.awaitParked(1);

    ConsumerRecord<byte[], byte[]> dead = scene.deadLetters().get(0);
    assertThat(dead.key()).asString().isEqualTo("bad");
    assertThat(dead.value()).asString().isEqualTo(POISON);
    assertThat(
            Stream.of("id", "traceparent", "inbox.dead.reason", "inbox.dead.error")
                .map(name -> header(dead, name)))
        .containsExactly(id.toString(), "00-x", "failed", "java.lang.IllegalArgumentException");
    assertThat(
            Stream.of("consumer", "topic", "partition", "offset", "attempts")
                .map(name -> header(dead, "inbox.dead." + name)))
        .containsExactly(scene.name(), scene.topic(), "1", "0", "3");
    assertThat(header(dead, "inbox.dead.at")).matches("\\d{4}-\\d\\d-\\d\\dT.*Z");
    assertThat(stack.query("SELECT message_id FROM inbox WHERE message_id = '%s'".formatted(id)))
        .as("not remembered, so that the way back can apply it")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "'', header id is missing",
    "42, header id is not a UUID",
    "1-1-1-1-1, header id is not a UUID"
  })
  void should_set_a_record_aside_at_once_when_it_has_no_valid_id(String id, String problem) {
    scene.send(0, "a", "1", id.isEmpty() ? Map.of() : Map.of("id", id));
    scene.send(0, "b", "2", Map.of("id", UUID.randomUUID().toString()));
    scene.flush();

    scene.start(builder(TransactionPer.BATCH));
    scene.awaitCommitted(2);

    assertThat(scene.effects()).containsExactly("2");
    assertThat(scene.parked()).singleElement().asString().startsWith("a unreadable 0 " + problem);
    assertThat(events).containsExactly("UNREADABLE 0");
    assertThat(header(scene.deadLetters().get(0), "inbox.dead.error")).startsWith(problem);
  }

  @ParameterizedTest
  @EnumSource(TransactionPer.class)
  void should_acknowledge_nothing_when_the_handler_swallows_an_sql_error(
      TransactionPer transactionPer) {
    scene.send("a", "1");
    scene.send("a", POISON);
    scene.send("b", "2");
    scene.flush();

    scene.start(
        builder(transactionPer)
            .handler((connection, message) -> {
              scene.effect(connection, message);
              if (POISON.equals(message.value())) {
                swallowAnError(connection);
              }
            }));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactlyInAnyOrder("1", "2");
    assertThat(scene.parked())
        .containsExactly("a failed 3 org.outboxconnect.client.AbortedTransactionException");
  }

  @ParameterizedTest
  @ValueSource(strings = {"commit", "rollback"})
  void should_take_it_for_a_failure_when_the_handler_ends_the_transaction(String deed) {
    scene.send("a", POISON);
    scene.flush();

    scene.start(
        builder(TransactionPer.BATCH)
            .handler((connection, message) -> {
              if (deed.equals("commit")) {
                connection.commit();
              } else {
                connection.rollback();
              }
            }));
    scene.awaitCommitted(1);

    assertThat(scene.parked())
        .singleElement()
        .asString()
        .startsWith("a failed 3 " + EndedTransactionException.class.getName());
    assertThat(events.get(0)).contains("the handler called " + deed);
  }

  /** As everybody writes it who has learned to keep an interrupt. */
  @Test
  void should_count_its_attempts_when_the_handler_leaves_an_interrupt_behind() {
    scene.send("a", POISON);
    scene.send("b", "1");
    scene.flush();

    scene.start(
        builder(TransactionPer.BATCH)
            .handler((connection, message) -> {
              Thread.currentThread().interrupt();
              failOnPoison(connection, message);
            }));
    scene.awaitCommitted(2);

    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).containsExactly("a failed 3 java.lang.IllegalArgumentException");
    assertThat(scene.deadLetters()).hasSize(1);
  }

  /**
   * What can't be read is set aside first, and the rest is looked at again when its batch fails.
   */
  @Test
  void should_let_no_record_wait_for_a_later_one_of_its_key() {
    scene.send(0, "a", "1", Map.of("id", UUID.randomUUID().toString()));
    scene.send(0, "a", "no id", Map.of());
    scene.send(0, "b", POISON, Map.of("id", UUID.randomUUID().toString()));
    scene.flush();

    scene.start(builder(TransactionPer.BATCH));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactly("1");
    assertThat(scene.parked()).hasSize(2);
  }

  @Test
  void should_set_aside_a_record_that_exceeds_a_limit_of_its_session_each_time() {
    scene.send("a", POISON);
    scene.flush();

    scene.start(
        builder(TransactionPer.BATCH)
            .handler((connection, message) -> {
              try (Statement statement = connection.createStatement()) {
                statement.execute(
                    "SET LOCAL temp_file_limit = 0; SET LOCAL work_mem = 64;"
                        + " SELECT count(*) FROM generate_series(1, 100000)");
              }
            }));
    scene.awaitParked(1);

    assertThat(scene.parked().get(0)).startsWith("a failed 3 ").endsWith("(SQLSTATE 53400)");
  }

  @Test
  void should_count_a_failure_of_the_commit_as_the_records() throws SQLException {
    stack.execute(
        "CREATE TABLE IF NOT EXISTS strict (id int UNIQUE DEFERRABLE INITIALLY DEFERRED);"
            + "INSERT INTO strict VALUES (1)");
    scene.send("a", POISON);
    scene.flush();

    scene.start(
        builder(TransactionPer.BATCH)
            .handler((connection, message) -> {
              try (Statement statement = connection.createStatement()) {
                statement.execute("INSERT INTO strict VALUES (1)");
              }
            }));
    scene.awaitParked(1);
    scene.awaitCommitted(1);

    assertThat(scene.parked().get(0)).startsWith("a failed 3 ").endsWith("(SQLSTATE 23505)");
    assertThat(String.join(" ", events)).contains("FAILED 3");
  }

  private InboxConsumer.Builder builder(TransactionPer transactionPer) {
    return scene
        .builder()
        .transactionPer(transactionPer)
        .attempts(3)
        .listener(listener)
        .handler(this::failOnPoison);
  }

  private void failOnPoison(Connection connection, InboxMessage message) throws SQLException {
    scene.effect(connection, message);
    if (POISON.equals(message.value())) {
      throw new IllegalArgumentException("not this one");
    }
  }

  private static void swallowAnError(Connection connection) {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SELECT 1 / 0");
    } catch (SQLException swallowed) {
      // as people do who only log
    }
  }
}
