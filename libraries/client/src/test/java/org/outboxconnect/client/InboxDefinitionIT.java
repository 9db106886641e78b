package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.fail;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;
import static org.outboxconnect.client.TestDatabase.execute;
import static org.outboxconnect.client.TestDatabase.query;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.internal.InboxDefect;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.ds.PGSimpleDataSource;

/** Inbox tables that someone has altered, and sessions with other settings. */
@Tag("extended")
class InboxDefinitionIT {

  @RegisterExtension
  static final TestDatabase database =
      TestDatabase.named("inbox_definition").with(SchemaScripts.INBOX);

  private static final String DROP_KEY = "ALTER TABLE inbox DROP CONSTRAINT inbox_pkey;";
  private static final String PARTITION = "SELECT inbox_create_partitioned(1);";

  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID message = UUID.randomUUID();
  private final PGSimpleDataSource source = database.dataSource();
  @AutoClose private Connection connection;

  @BeforeEach
  void createAnInboxToAlter() throws SQLException {
    source.setCurrentSchema("altered");
    connection = source.getConnection();
    execute(connection, "DROP SCHEMA IF EXISTS altered CASCADE; CREATE SCHEMA altered");
    SchemaScripts.INBOX.apply(connection);
    connection.setAutoCommit(false);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "NO_KEY|" + DROP_KEY,
        "NO_KEY|" + DROP_KEY + "ALTER TABLE inbox ADD PRIMARY KEY (message_id)",
        "NO_KEY|" + DROP_KEY + "ALTER TABLE inbox ADD UNIQUE (message_id) INCLUDE (consumer)",
        "NO_KEY|" + DROP_KEY + "ALTER TABLE inbox ADD UNIQUE (consumer, message_id, received_at)",
        "NO_KEY|" + DROP_KEY + "ALTER TABLE inbox ADD UNIQUE (consumer, message_id) DEFERRABLE",
        "NO_KEY|" + DROP_KEY + "CREATE INDEX ON inbox (consumer, message_id)",
        "NO_KEY|" + DROP_KEY + "CREATE UNIQUE INDEX ON inbox (consumer, message_id) WHERE false",
        "NO_KEY|" + PARTITION + DROP_KEY,
        "NO_KEY|" // invalid until every partition has it
            + PARTITION
            + DROP_KEY
            + "CREATE UNIQUE INDEX ON ONLY inbox (consumer, message_id)",
        "CONFLICTING_INDEX|CREATE UNIQUE INDEX ON inbox (message_id)",
        "CONFLICTING_INDEX|CREATE UNIQUE INDEX ON inbox ((message_id::text))",
        "CONFLICTING_INDEX|CREATE UNIQUE INDEX ON inbox (consumer, received_at)",
        "CONFLICTING_INDEX|ALTER TABLE inbox ADD EXCLUDE (message_id WITH =)",
        "CONFLICTING_INDEX|" + PARTITION + "CREATE UNIQUE INDEX ON inbox_default (message_id)",
        "NOT_LOGGED|ALTER TABLE inbox SET UNLOGGED",
        "NOT_LOGGED|" + PARTITION + "ALTER TABLE inbox_default SET UNLOGGED"
      })
  void should_refuse_every_call(InboxDefect defect, String change) throws SQLException {
    execute(connection, change);
    connection.commit();

    assertEveryCallRefused(defect);
    assertThatThrownBy(() -> inbox.apply(source, message, (same, id) -> fail("applied")))
        .hasMessageContaining(defect.explanation());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        PARTITION,
        "CREATE INDEX ON inbox (message_id)",
        DROP_KEY + "CREATE UNIQUE INDEX ON inbox (message_id, consumer) INCLUDE (received_at)",
        DROP_KEY
            + "ALTER TABLE inbox ADD id bigserial PRIMARY KEY, ADD UNIQUE (consumer, message_id)"
      })
  void should_accept_a_table_that_detects_duplicates(String change) throws SQLException {
    execute(connection, change);

    assertThat(inbox.record(connection, message)).isEqualTo(FIRST_TIME);
    assertThat(inbox.record(connection, message)).isEqualTo(DUPLICATE);
    assertThat(inbox.recordAll(connection, List.of(message))).containsExactly(DUPLICATE);
    assertThat(query(connection, "SELECT message_id FROM inbox")).containsExactly("" + message);
  }

  @ParameterizedTest
  @ValueSource(
      ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
  void should_notice_a_key_dropped_during_the_transaction_and_only_in_that_schema(int isolation)
      throws SQLException {
    connection.setTransactionIsolation(isolation);
    for (int i = 0; i < 12; i++) { // until the server uses cached plans
      inbox.record(connection, message);
      inbox.recordAll(connection, List.of(message));
    }
    connection.commit();
    execute(connection, "SELECT 1"); // takes the snapshot

    database.execute("SET search_path = altered;" + DROP_KEY);

    assertEveryCallRefused(InboxDefect.NO_KEY);
    execute(connection, "SET search_path = public");
    assertThat(inbox.record(connection, message)).isEqualTo(FIRST_TIME);
    execute(connection, "SET search_path = altered");
    assertEveryCallRefused(InboxDefect.NO_KEY);
  }

  @ParameterizedTest
  @CsvSource({
    "off, on",
    "local, local",
    "remote_write, remote_write",
    "remote_apply, remote_apply"
  })
  void should_raise_synchronous_commit_only_from_off_and_only_for_the_transaction(
      String configured, String atCommit) throws SQLException {
    execute(connection, "SET synchronous_commit = " + configured);
    connection.commit();

    inbox.apply(connection, message, (same, id) -> {});
    assertThat(query(connection, "SHOW synchronous_commit")).containsExactly(atCommit);
    connection.commit();
    assertThat(query(connection, "SHOW synchronous_commit")).containsExactly(configured);
    inbox.applyAll(connection, List.of(message), (same, ids) -> {});
    assertThat(query(connection, "SHOW synchronous_commit")).containsExactly(atCommit);
  }

  @Test
  void should_check_each_table_that_one_inbox_is_used_with() throws SQLException {
    execute(connection, "CREATE UNIQUE INDEX ON inbox (message_id)");
    inbox.apply(database.dataSource(), message, (same, id) -> {});

    assertEveryCallRefused(InboxDefect.CONFLICTING_INDEX);
  }

  @Test
  void should_not_skip_a_first_delivery_when_an_index_was_added_after_the_check()
      throws SQLException {
    Inbox.forConsumer("billing").record(connection, message);
    inbox.record(connection, UUID.randomUUID());
    execute(connection, "CREATE UNIQUE INDEX ON inbox (message_id)");

    assertEveryCallRefused(InboxDefect.CONFLICTING_INDEX);
  }

  @Test
  void should_commit_nothing_when_the_caller_swallows_the_refusal() throws SQLException {
    execute(connection, "ALTER TABLE inbox SET UNLOGGED");
    connection.commit();

    assertThatThrownBy(() -> inbox.record(connection, message)).isInstanceOf(OutboxException.class);
    execute(connection, "COMMIT");

    assertThat(query(connection, "SELECT message_id FROM inbox")).isEmpty();
  }

  private void assertEveryCallRefused(InboxDefect defect) throws SQLException {
    List<ThrowingCallable> calls =
        List.of(
            () -> inbox.record(connection, message),
            () -> inbox.recordAll(connection, List.of(message)),
            () -> inbox.apply(connection, message, (same, id) -> fail("applied")),
            () -> inbox.applyAll(connection, List.of(message), (same, ids) -> fail("applied")));
    for (ThrowingCallable call : calls) {
      Savepoint before = connection.setSavepoint();
      assertThatThrownBy(call)
          .isInstanceOf(OutboxException.class)
          .hasMessageContainingAll("consumer [shipping]", defect.explanation());
      connection.rollback(before);
    }
  }
}
