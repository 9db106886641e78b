package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;
import static org.outboxconnect.client.TestDatabase.execute;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.PGConnection;

/** Recording and applying in one call. */
@Tag("extended")
class InboxApplyIT {

  @RegisterExtension
  static final TestDatabase database = TestDatabase.named("inbox_apply").with(SchemaScripts.INBOX);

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

  @Test
  void should_apply_once_and_commit_when_it_has_the_transaction() throws SQLException {
    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .isEqualTo(FIRST_TIME);
    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .isEqualTo(DUPLICATE);

    assertThat(effects()).containsExactly(message.toString());
  }

  @Test
  void should_leave_the_commit_to_the_caller_when_the_transaction_is_theirs() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThat(inbox.apply(connection, message, InboxApplyIT::effect)).isEqualTo(FIRST_TIME);
      assertThat(inbox.apply(connection, message, InboxApplyIT::effect)).isEqualTo(DUPLICATE);
      assertThat(effects()).isEmpty();
      connection.commit();
    }

    assertThat(effects()).containsExactly(message.toString());
  }

  @Test
  void should_hand_over_only_what_is_new_when_it_applies_a_list() throws SQLException {
    UUID known = UUID.randomUUID();
    inbox.apply(database.dataSource(), known, InboxApplyIT::effect);
    try (Connection connection = database.begin()) {
      List<InboxOutcome> outcomes =
          inbox.applyAll(
              connection,
              List.of(known, message, message),
              (same, fresh) -> {
                assertThat(fresh).containsExactly(message);
                effect(same, fresh.get(0));
              });
      assertThat(outcomes).containsExactly(DUPLICATE, FIRST_TIME, DUPLICATE);
      assertThat(
              inbox.applyAll(
                  connection,
                  List.of(known),
                  (same, fresh) -> {
                    throw new AssertionError("nothing is new");
                  }))
          .containsExactly(DUPLICATE);
      connection.commit();
    }

    assertThat(effects()).containsExactlyInAnyOrder(known.toString(), message.toString());
  }

  @Test
  void should_undo_its_part_and_keep_the_rest_when_the_caller_swallows_the_failure()
      throws SQLException {
    UUID other = UUID.randomUUID();
    try (Connection connection = database.begin()) {
      effect(connection, other);
      assertThatThrownBy(() ->
              inbox.apply(
                  connection,
                  message,
                  (same, id) -> {
                    effect(same, id);
                    throw new IOException("no");
                  }))
          .isInstanceOf(IOException.class)
          .hasMessage("no")
          .hasNoSuppressedExceptions();
      connection.commit();
    }

    assertThat(effects()).containsExactly(other.toString());
    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .isEqualTo(FIRST_TIME);
  }

  /** The control is the pattern that people write by hand: the message is gone. */
  @Test
  void should_undo_what_is_lost_when_record_and_effect_are_apart() throws SQLException {
    try (Connection connection = database.begin()) {
      if (inbox.record(connection, message) == FIRST_TIME) {
        try {
          throw new IOException("the handler failed");
        } catch (IOException swallowed) {
          // as people do who only log
        }
      }
      connection.commit();
    }

    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .as("the control: never applied, and counted as applied")
        .isEqualTo(DUPLICATE);
    assertThat(effects()).isEmpty();
  }

  @Test
  void should_not_return_when_the_handler_has_swallowed_an_sql_error() throws SQLException {
    assertThatThrownBy(
            () -> inbox.apply(database.dataSource(), message, InboxApplyIT::swallowingEffect))
        .isInstanceOf(AbortedTransactionException.class)
        .hasMessageContaining("Cannot apply message [" + message + "] for consumer [shipping]");
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> inbox.apply(connection, message, InboxApplyIT::swallowingEffect))
          .isInstanceOf(AbortedTransactionException.class);
      connection.commit(); // the transaction is usable: only the savepoint was undone
    }
    assertThat(effects()).isEmpty();

    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .as("redelivered")
        .isEqualTo(FIRST_TIME);
  }

  /** The control: with record alone, PostgreSQL's commit returns normally and all is gone. */
  @Test
  void should_be_needed_because_a_commit_after_a_swallowed_error_says_nothing()
      throws SQLException {
    try (Connection connection = database.begin()) {
      assertThat(inbox.record(connection, message)).isEqualTo(FIRST_TIME);
      swallowingEffect(connection, message);
      assertThatCode(connection::commit).doesNotThrowAnyException();
    }

    assertThat(effects()).as("the consumer would have moved its offset on").isEmpty();
  }

  @Test
  void should_ask_the_server_when_the_driver_does_not_tell() throws SQLException {
    try (Connection connection = silent(database.begin())) {
      assertThatThrownBy(() -> inbox.apply(connection, message, InboxApplyIT::swallowingEffect))
          .isInstanceOf(AbortedTransactionException.class)
          .hasMessageContaining("(SQLSTATE 25P02)");
      assertThat(inbox.apply(connection, message, InboxApplyIT::effect)).isEqualTo(FIRST_TIME);
      connection.commit();
    }

    assertThat(effects()).containsExactly(message.toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"commit", "rollback", "auto-commit", "close"})
  void should_refuse_to_end_the_transaction_when_the_handler_wants_to(String deed)
      throws SQLException {
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() ->
              inbox.apply(
                  connection,
                  message,
                  (same, id) -> {
                    effect(same, id);
                    end(same, deed);
                  }))
          .isInstanceOf(EndedTransactionException.class)
          .hasMessageContainingAll("the handler called ", "[Hint: do not commit");
      assertThat(inbox.apply(connection, message, InboxApplyIT::effect)).isEqualTo(FIRST_TIME);
      connection.commit();
    }

    assertThat(effects()).containsExactly(message.toString());
  }

  /** A commit in the middle would remember the second message without its effect. */
  @Test
  void should_lose_no_message_of_a_list_when_the_handler_commits_after_each() throws SQLException {
    List<UUID> messages = List.of(message, UUID.randomUUID());
    assertThatThrownBy(
            () -> {
              try (Connection connection = database.begin()) {
                inbox.applyAll(
                    connection,
                    messages,
                    (same, fresh) -> {
                      effect(same, fresh.get(0));
                      same.commit();
                      throw new IllegalStateException("the second one fails");
                    });
              }
            })
        .isInstanceOf(EndedTransactionException.class);

    assertThat(effects()).isEmpty();
    try (Connection connection = database.begin()) {
      assertThat(inbox.recordAll(connection, messages)).containsOnly(FIRST_TIME);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"COMMIT", "ROLLBACK"})
  void should_say_so_when_the_handler_ends_the_transaction_by_a_statement(String statement) {
    assertThatThrownBy(() ->
            inbox.apply(
                database.dataSource(),
                message,
                (connection, id) -> {
                  try (Statement sql = connection.createStatement()) {
                    sql.execute(statement);
                  }
                }))
        .isInstanceOf(EndedTransactionException.class)
        .hasMessageContainingAll("the handler has ended the transaction", "[Hint: do not commit");
  }

  @Test
  void should_let_the_handler_use_savepoints_and_the_driver() throws SQLException {
    inbox.apply(
        database.dataSource(),
        message,
        (connection, id) -> {
          Savepoint before = connection.setSavepoint();
          effect(connection, UUID.randomUUID());
          connection.rollback(before);
          effect(connection, id);
          assertThat(Set.of(connection)).contains(connection); // as frameworks keep it
          assertThat(connection.unwrap(PGConnection.class).getBackendPID()).isPositive();
        });

    assertThat(effects()).containsExactly(message.toString());
  }

  @Test
  void should_repeat_the_transaction_when_the_handler_lost_against_another() throws SQLException {
    int[] calls = {0};

    InboxOutcome outcome =
        inbox.apply(
            database.dataSource(),
            message,
            (connection, id) -> {
              effect(connection, id);
              if (++calls[0] < 3) { // as frameworks wrap it
                throw new IllegalStateException(new SQLException("deadlock", "40P01"));
              }
            });

    assertThat(outcome).isEqualTo(FIRST_TIME);
    assertThat(calls[0]).isEqualTo(3);
    assertThat(effects()).hasSize(1);
  }

  @Test
  void should_give_up_when_it_loses_each_time() throws SQLException {
    int[] calls = {0};
    SQLException conflict = new SQLException("serialization failure", "40001");

    assertThatThrownBy(() ->
            inbox.apply(
                database.dataSource(),
                message,
                (connection, id) -> {
                  calls[0]++;
                  throw conflict;
                }))
        .isSameAs(conflict);
    assertThat(calls[0]).isEqualTo(10);
    assertThat(effects()).isEmpty();
  }

  @Test
  void should_fail_at_the_commit_when_a_constraint_is_deferred() throws SQLException {
    database.execute(
        "CREATE TABLE strict (id uuid UNIQUE DEFERRABLE INITIALLY DEFERRED);"
            + "INSERT INTO strict VALUES ('%s')".formatted(message));

    assertThatThrownBy(() ->
            inbox.apply(
                database.dataSource(),
                message,
                (connection, id) ->
                    execute(connection, "INSERT INTO strict VALUES ('%s')".formatted(id))))
        .isInstanceOf(SQLException.class)
        .hasFieldOrPropertyWithValue("SQLState", "23505");
    assertThat(inbox.apply(database.dataSource(), message, InboxApplyIT::effect))
        .isEqualTo(FIRST_TIME);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_give_a_pooled_connection_back_as_it_was(boolean autoCommit) throws SQLException {
    HikariConfig config = new HikariConfig();
    config.setDataSource(database.dataSource());
    config.setMaximumPoolSize(1);
    config.setAutoCommit(autoCommit);
    try (HikariDataSource pool = new HikariDataSource(config)) {
      assertThat(inbox.apply(pool, message, InboxApplyIT::effect)).isEqualTo(FIRST_TIME);
      assertThatThrownBy(() ->
              inbox.apply(
                  pool,
                  UUID.randomUUID(),
                  (connection, id) -> {
                    throw new IOException();
                  }))
          .isInstanceOf(IOException.class);
      try (Connection connection = pool.getConnection()) {
        assertThat(connection.getAutoCommit()).isEqualTo(autoCommit);
      }
    }
    assertThat(effects()).containsExactly(message.toString());
  }

  @Test
  void should_refuse_null_before_anything_is_sent() {
    DataSource source = database.dataSource();
    assertThatThrownBy(() -> inbox.apply((DataSource) null, message, InboxApplyIT::effect))
        .hasMessage("dataSource");
    assertThatThrownBy(() -> inbox.apply(source, null, InboxApplyIT::effect))
        .hasMessage("messageId");
    assertThatThrownBy(() -> inbox.apply(source, message, null)).hasMessage("handler");
  }

  private static void effect(Connection connection, UUID id) throws SQLException {
    execute(connection, "INSERT INTO effects VALUES ('%s')".formatted(id));
  }

  private static void swallowingEffect(Connection connection, UUID id) throws SQLException {
    effect(connection, id);
    try {
      execute(connection, "SELECT 1 / 0");
    } catch (SQLException swallowed) {
      // as people do who only log
    }
  }

  private static void end(Connection connection, String deed) throws SQLException {
    switch (deed) {
      case "commit" -> connection.commit();
      case "rollback" -> connection.rollback();
      case "auto-commit" -> connection.setAutoCommit(true);
      default -> connection.close();
    }
  }

  /** A wrapper of the kind that doesn't let itself be looked into. */
  private static Connection silent(Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            InboxApplyIT.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (self, method, arguments) -> {
              if (method.getName().equals("isWrapperFor")) {
                return false;
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private static List<String> effects() throws SQLException {
    return database.query("SELECT id FROM effects");
  }
}
