package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;
import static org.outboxconnect.client.TestDatabase.execute;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.ds.PGSimpleDataSource;

/** Two copies of a message at the same time, at every isolation level. */
@Tag("ci")
class InboxRaceIT {

  @RegisterExtension
  static final TestDatabase database = TestDatabase.named("inbox_race").with(SchemaScripts.INBOX);

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int RACES = 20;

  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID message = UUID.randomUUID();

  @BeforeAll
  static void migrate() throws SQLException {
    database.execute("CREATE TABLE effects (id uuid)");
  }

  @BeforeEach
  void empty() throws SQLException {
    database.execute("TRUNCATE effects, inbox");
  }

  @ParameterizedTest
  @ValueSource(strings = {"read committed", "repeatable read", "serializable"})
  void should_apply_once_and_throw_nothing_when_two_threads_have_the_same_message(String isolation)
      throws Exception {
    for (int race = 0; race < RACES; race++) {
      UUID id = UUID.randomUUID();
      CyclicBarrier barrier = new CyclicBarrier(2);
      var other = CompletableFuture.supplyAsync(() -> apply(isolation, id, barrier));
      InboxOutcome mine = apply(isolation, id, barrier);

      assertThat(List.of(mine, other.get(30, TimeUnit.SECONDS)))
          .containsExactlyInAnyOrder(FIRST_TIME, DUPLICATE);
    }
    assertThat(database.query("SELECT count(*) || ' ' || count(DISTINCT id) FROM effects"))
        .containsExactly("%1$d %1$d".formatted(RACES));
  }

  /** The control: look, then insert. Both find nothing. */
  @ParameterizedTest
  @ValueSource(strings = {"read committed", "repeatable read"})
  void should_apply_twice_or_throw_when_the_inbox_is_only_looked_into(String isolation)
      throws Exception {
    CyclicBarrier barrier = new CyclicBarrier(2);
    var other = CompletableFuture.supplyAsync(() -> lookThenInsert(isolation, barrier));
    boolean mine = lookThenInsert(isolation, barrier);

    assertThat(List.of(mine, other.get(30, TimeUnit.SECONDS)))
        .as("one of them gets a duplicate key, an error for what is none")
        .containsExactlyInAnyOrder(true, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"read committed", "repeatable read", "serializable"})
  void should_take_over_when_the_first_rolls_back(String isolation) throws Exception {
    try (Connection first = source(isolation).getConnection()) {
      first.setAutoCommit(false);
      assertThat(inbox.record(first, message)).isEqualTo(FIRST_TIME);
      execute(first, insertEffect(message));
      AtomicInteger calls = new AtomicInteger();
      var second = CompletableFuture.supplyAsync(() -> apply(isolation, message, calls));
      awaitWaitingInsert();
      assertThat(calls).as("waits before it handles anything").hasValue(0);
      first.rollback();

      assertThat(second.get(30, TimeUnit.SECONDS)).isEqualTo(FIRST_TIME);
    }
    assertThat(database.query("SELECT id FROM effects")).containsExactly(message.toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"read committed", "repeatable read", "serializable"})
  void should_skip_when_the_first_commits_after_all(String isolation) throws Exception {
    try (Connection first = source(isolation).getConnection()) {
      first.setAutoCommit(false);
      inbox.record(first, message);
      execute(first, insertEffect(message));
      AtomicInteger calls = new AtomicInteger();
      var second = CompletableFuture.supplyAsync(() -> apply(isolation, message, calls));
      awaitWaitingInsert();
      first.commit();

      assertThat(second.get(30, TimeUnit.SECONDS)).isEqualTo(DUPLICATE);
      assertThat(calls).hasValue(0);
    }
    assertThat(database.query("SELECT id FROM effects")).containsExactly(message.toString());
  }

  /** The control: without a repetition the loser fails where the snapshot is the transaction's. */
  @ParameterizedTest
  @ValueSource(strings = {"repeatable read", "serializable"})
  void should_need_the_repetition_above_read_committed(String isolation) throws Exception {
    try (Connection first = source(isolation).getConnection()) {
      first.setAutoCommit(false);
      inbox.record(first, message);
      var second =
          CompletableFuture.supplyAsync(() -> once(isolation, own -> inbox.record(own, message)));
      awaitWaitingInsert();
      first.commit();

      assertThat(second.get(30, TimeUnit.SECONDS)).isEqualTo("40001");
    }
  }

  /** The list has inserted its first id when it meets the other transaction. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          read committed  | COMMIT   | [FIRST_TIME, DUPLICATE, FIRST_TIME]  | 3
          repeatable read | COMMIT   | 40001                                | 1
          serializable    | COMMIT   | 40001                                | 1
          read committed  | ROLLBACK | [FIRST_TIME, FIRST_TIME, FIRST_TIME] | 3
          repeatable read | ROLLBACK | [FIRST_TIME, FIRST_TIME, FIRST_TIME] | 3
          serializable    | ROLLBACK | [FIRST_TIME, FIRST_TIME, FIRST_TIME] | 3
          """)
  void should_end_a_race_in_the_middle_of_a_list_as_that_of_one_message(
      String isolation, String end, String outcomes, String rows) throws Exception {
    List<UUID> ids = List.of(new UUID(0, 1), new UUID(0, 2), new UUID(0, 3));
    try (Connection first = source(isolation).getConnection()) {
      first.setAutoCommit(false);
      inbox.record(first, ids.get(1));
      var second =
          CompletableFuture.supplyAsync(() -> once(isolation, own -> inbox.recordAll(own, ids)));
      awaitWaitingInsert();
      execute(first, end);

      assertThat(second.get(30, TimeUnit.SECONDS)).isEqualTo(outcomes);
    }
    assertThat(database.query("SELECT count(*) FROM inbox")).containsExactly(rows);
  }

  private InboxOutcome apply(String isolation, UUID id, CyclicBarrier barrier) {
    try {
      barrier.await(30, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new CompletionException(e);
    }
    return apply(isolation, id, new AtomicInteger());
  }

  private InboxOutcome apply(String isolation, UUID id, AtomicInteger calls) {
    try {
      return inbox.apply(
          source(isolation),
          id,
          (connection, same) -> {
            calls.incrementAndGet();
            execute(connection, insertEffect(same));
          });
    } catch (SQLException e) {
      throw new CompletionException(e);
    }
  }

  private boolean lookThenInsert(String isolation, CyclicBarrier barrier) {
    try (Connection connection = source(isolation).getConnection()) {
      connection.setAutoCommit(false);
      boolean isNew =
          TestDatabase.query(
                  connection, "SELECT 1 FROM inbox WHERE message_id = '%s'".formatted(message))
              .isEmpty();
      barrier.await(30, TimeUnit.SECONDS);
      assertThat(isNew).isTrue();
      execute(
          connection,
          "INSERT INTO inbox (consumer, message_id) VALUES ('shipping', '%s')".formatted(message));
      connection.commit();
      return true;
    } catch (SQLException e) {
      assertThat(e.getSQLState()).isIn("23505", "40001");
      return false;
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }

  /** The outcome of a transaction that is not repeated, or the SQLSTATE of its failure. */
  private static String once(String isolation, Transactions.Body<Object, SQLException> body) {
    try {
      return Transactions.once(source(isolation), body).toString();
    } catch (SQLException e) {
      return e.getSQLState();
    }
  }

  private static String insertEffect(UUID id) {
    return "INSERT INTO effects VALUES ('%s')".formatted(id);
  }

  private static void awaitWaitingInsert() {
    Wait.require(
        "an insert that waits for the other transaction",
        PATIENCE,
        () ->
            !database
                .query(
                    "SELECT 1 FROM pg_stat_activity WHERE datname = 'inbox_race'"
                        + " AND wait_event = 'transactionid' AND query ~ 'INTO inbox|inbox_record'")
                .isEmpty());
  }

  private static PGSimpleDataSource source(String isolation) {
    PGSimpleDataSource source = database.dataSource();
    source.setOptions("-c default_transaction_isolation=" + isolation.replace(" ", "\\ "));
    return source;
  }
}
