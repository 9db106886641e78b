package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class InboxIT {

  private static final String RECORD =
      "INSERT INTO inbox (consumer, message_id) VALUES ('%s', '%s') ON CONFLICT DO NOTHING"
          + " RETURNING consumer";
  private static final String ID = "0198f1c7-9a3e-7b60-8a52-3f0d2c4b5a69";

  @Test
  void should_take_a_message_once_per_consumer_when_it_is_recorded_twice() throws SQLException {
    try (TestDatabase database = TestDatabase.empty(19)) {
      SchemaScripts.INBOX.apply(database.admin());

      assertThat(database.texts(RECORD.formatted("shipping", ID))).containsExactly("shipping");
      assertThat(database.texts(RECORD.formatted("shipping", ID))).isEmpty();
      assertThat(database.texts(RECORD.formatted("billing", ID))).containsExactly("billing");
    }
  }

  @Test
  void should_say_whether_it_is_the_first_time_and_forget_a_rolled_back_one() throws SQLException {
    String call = "SELECT public.inbox_first_time('shipping', '%s')".formatted(ID);
    try (TestDatabase database = TestDatabase.empty(19)) {
      SchemaScripts.INBOX.apply(database.admin());
      database.run("SET search_path = ''", "BEGIN", call, "ROLLBACK");

      assertThat(database.texts(call)).containsExactly("t");
      assertThat(database.texts(call)).containsExactly("f");
    }
  }

  @ParameterizedTest
  @CsvSource({"14, false", "14, true", "19, false", "19, true"})
  void should_return_of_a_batch_what_was_recorded_before(int version, boolean byDay)
      throws SQLException {
    String batch = "SELECT inbox_record('shipping', '{%s}')";
    String lower = new UUID(0, 1).toString();
    String twice = UUID.randomUUID().toString();
    try (TestDatabase database = TestDatabase.empty(version)) {
      SchemaScripts.INBOX.apply(database.admin());
      database.run("SELECT inbox_create_partitioned() WHERE " + byDay);

      assertThat(database.texts(batch.formatted(ID))).isEmpty();
      assertThat(database.texts(batch.formatted(String.join(",", twice, ID, lower, twice, ID))))
          .containsExactly(ID);
      assertThat(database.texts("SELECT message_id FROM inbox"))
          .containsExactlyInAnyOrder(lower, ID, twice);
    }
  }

  @Test
  void should_refuse_the_first_batch_of_a_role_that_could_not_tell_repeats() throws SQLException {
    String batch = "SELECT inbox_record('shipping', '{%s}')".formatted(ID);
    try (TestDatabase database = TestDatabase.empty(19)) {
      SchemaScripts.INBOX.apply(database.admin());

      assertThatThrownBy(() -> database.run("SET LOCAL ROLE pg_write_all_data; " + batch))
          .hasMessageContaining("permission denied for table inbox");
    }
  }

  @Test
  void should_commit_a_batch_durably_and_refuse_one_without_the_key() throws SQLException {
    String batch = "inbox_record('shipping', '{%s}')".formatted(ID);
    try (TestDatabase database = TestDatabase.empty(19)) {
      SchemaScripts.INBOX.apply(database.admin());
      database.run("SET synchronous_commit = off");

      for (String duplicates : new String[] {"0", "1"}) {
        assertThat(
                database.texts(
                    "SELECT count(*) || current_setting('synchronous_commit') FROM " + batch))
            .containsExactly(duplicates + "on");
      }
      database.run("ALTER TABLE inbox DROP CONSTRAINT inbox_pkey, ADD PRIMARY KEY (message_id)");
      assertThatThrownBy(() -> database.run("SELECT " + batch))
          .hasMessageContaining("no unique key on (consumer, message_id)");
    }
  }

  @Test
  void should_let_pg_monitor_count_dead_letters_but_not_read_their_keys() throws SQLException {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run("CREATE SCHEMA \"Own\"", "SET search_path = \"Own\"");
      SchemaScripts.INBOX.apply(database.admin());
      database.run(
          "INSERT INTO inbox_parked VALUES ('shipping', 't', 0, 0, 'key', NULL, 'failed', NULL, 1)",
          "SET ROLE pg_monitor");

      assertThat(database.texts("SELECT consumer, reason, parked_at <= now() FROM inbox_parked"))
          .containsExactly("shipping|failed|t");
      assertThatThrownBy(() -> database.run("SELECT message_key FROM inbox_parked"))
          .hasMessageContaining("permission denied for table inbox_parked");
      database.run("RESET ROLE");
    }
  }

  @Test
  void should_refuse_a_consumer_without_a_name() throws SQLException {
    try (TestDatabase database = TestDatabase.empty(19)) {
      SchemaScripts.INBOX.apply(database.admin());

      assertThatThrownBy(() -> database.run(RECORD.formatted(" ", ID)))
          .hasMessageContaining("inbox_consumer_not_blank");
    }
  }
}
