package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.schema.internal.admin.PostgresClient;

/** What the tables of the consumer take, and what they refuse. */
@Tag("extended")
@PostgresVersions
class InboxConsumerTablesIT extends DatabasePerTest {

  @BeforeEach
  void migrate() throws SQLException {
    SchemaScripts.INBOX.apply(database.admin());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "inbox_progress VALUES (' ', 't', 0, 1, 2, gen_random_uuid())   | inbox_progress_consumer_not_blank",
        "inbox_progress VALUES ('c', 't', 0, 3, 2, gen_random_uuid())   | inbox_progress_finished_is_started",
        "inbox_progress VALUES ('c', 't', 0, 1, 2, NULL)                | violates not-null constraint",
        "inbox_attempt VALUES ('', 't', 0, 1, 1)                        | inbox_attempt_consumer_not_blank",
        "inbox_attempt VALUES ('c', 't', 0, 1, 0)                       | inbox_attempt_at_least_one",
        "inbox_parked VALUES ('', 't', 0, 1, 'k', NULL, 'failed', '', 1) | inbox_parked_consumer_not_blank",
        "inbox_parked VALUES ('c', 't', 0, 1, 'k', NULL, 'tired', '', 1) | inbox_parked_reason",
        "inbox_parked VALUES ('c', 't', 0, 1, 'k', NULL, 'waits', '', -1) | inbox_parked_attempts"
      })
  void should_refuse_a_row_that_makes_no_sense(String row, String complaint) {
    assertThatThrownBy(() -> database.run("INSERT INTO " + row)).hasMessageContaining(complaint);
  }

  @Test
  void should_not_list_the_topics_of_an_idempotent_listener() throws SQLException {
    database.run(
        "INSERT INTO inbox_progress VALUES ('consumer', 't', 0, 1, 1, gen_random_uuid()), ('listener', 't', 0, 1, 1, repeat('0', 32)::uuid)");

    try (PostgresClient client =
        new PostgresClient(
            database.server().dataSource(database.name()), null, Duration.ofMinutes(1))) {
      assertThat(new PostgresAdmin(client).inbox().topics()).containsOnlyKeys("consumer");
    }
  }

  @Test
  void should_keep_one_row_for_each_place_in_kafka() throws SQLException {
    String row =
        "INSERT INTO inbox_parked VALUES ('c', 't', %d, 1, NULL, NULL, 'unreadable', '', 0)";
    database.run(row.formatted(0), row.formatted(1));

    assertThatThrownBy(() -> database.run(row.formatted(0)))
        .hasMessageContaining("inbox_parked_pkey");
  }

  @Test
  void should_not_be_made_where_some_keys_can_not_be_stored() throws SQLException {
    database.run("CREATE DATABASE win1252 ENCODING 'WIN1252' LOCALE 'C' TEMPLATE template0");
    try (Connection connection = database.server().dataSource("win1252").getConnection()) {
      assertThatThrownBy(() -> SchemaScripts.INBOX.apply(connection))
          .hasMessageContaining("expected a database in UTF8, found WIN1252");
    } finally {
      database.run("DROP DATABASE win1252 WITH (FORCE)");
    }
  }

  /** A B-tree would refuse the key, and the record could not be set aside. */
  @Test
  void should_take_a_key_that_is_longer_than_an_entry_of_an_index() throws SQLException {
    database.run(
        "INSERT INTO inbox_parked SELECT 'c', 't', 0, 1, string_agg(md5(n::text), ''), NULL,"
            + " 'failed', '', 1 FROM generate_series(1, 2000) AS n");

    assertThat(database.texts("SELECT length(message_key) FROM inbox_parked"))
        .containsExactly("64000");
    assertThatThrownBy(() -> database.run("CREATE INDEX ON inbox_parked (message_key)"))
        .as("the control")
        .hasMessageContaining("index row");
  }
}
