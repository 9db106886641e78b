package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.DailyInbox.idOf;
import static org.outboxconnect.schema.DailyInbox.receive;
import static org.outboxconnect.schema.DailyInbox.receiveNow;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The inbox by days of ids: the same message is recognised wherever it lies, and days go whole. */
@Tag("extended")
@PostgresVersions
class InboxPartitionsIT extends DatabasePerTest {

  private static final String RANDOM_ID = "'f3b1a1f0-8d8e-4a6e-9c3b-0d6f1a2b3c4d'";

  private DailyInbox inbox;

  @BeforeEach
  void createInbox() throws SQLException {
    inbox = DailyInbox.create(database);
  }

  @ParameterizedTest
  @CsvSource({
    "2025-03-30 00:00:00.000, inbox_p20250330",
    "2025-03-30 23:59:59.999, inbox_p20250330",
    "2025-03-31 00:00:00.000, inbox_p20250331",
    "2025-03-29 23:59:59.999, inbox_default",
    "2025-04-01 00:00:00.000, inbox_default",
  })
  void should_put_an_id_of_version_7_into_the_day_in_which_it_was_made(String made, String table)
      throws SQLException {
    database.run("SET timezone = 'Europe/Berlin'"); // its night of 30 March has 23 hours
    inbox.makeDays("2025-03-30", 1);

    database.run(receive(made, "2025-04-02", 1));

    assertThat(inbox.rows()).containsExactly(table + "|1");
    assertThat(
            database.texts(
                "SELECT date_trunc('milliseconds', inbox_id_time(message_id)) = '%s+00' FROM inbox"
                    .formatted(made)))
        .containsExactly("t");
  }

  /** What the ranges rest on: the order is that of the bytes, for all versions. */
  @Test
  void should_compare_ids_as_the_server_compares_their_digits() throws SQLException {
    assertThat(
            database.texts(
                "SELECT count(*) FROM (SELECT gen_random_uuid() AS a, gen_random_uuid() AS b"
                    + " FROM generate_series(1, 1000)) AS pairs"
                    + " WHERE (a < b) <> (a::text COLLATE \"C\" < b::text COLLATE \"C\")"))
        .containsExactly("0");
  }

  @Test
  void should_recognise_every_repeat_wherever_the_message_lies() throws SQLException {
    inbox.makeDays("2025-03-30", 1);
    for (String id :
        new String[] {
          idOf("2025-03-30", 1), idOf("2025-05-01", 1), RANDOM_ID, "'" + zeros() + "'"
        }) {
      assertThat(database.texts(receiveNow(id))).as(id).hasSize(1);
      assertThat(database.texts(receiveNow(id))).as(id).isEmpty();
    }
    assertThat(inbox.rows()).containsExactly("inbox_default|3", "inbox_p20250330|1");
  }

  /** The control: what a primary key has to be if the day of the effect cuts the table. */
  @Test
  void should_take_a_message_twice_when_the_table_is_cut_by_received_at() throws SQLException {
    database.run(
        "CREATE TABLE naive (LIKE inbox, PRIMARY KEY (consumer, message_id, received_at))"
            + " PARTITION BY RANGE (received_at)",
        "CREATE TABLE naive_1 PARTITION OF naive FOR VALUES FROM ('2025-01-01') TO ('2025-01-02')",
        "CREATE TABLE naive_2 PARTITION OF naive FOR VALUES FROM ('2025-01-02') TO ('2025-01-03')");
    String insert = "INSERT INTO naive VALUES ('shipping', %s, '%s') ON CONFLICT DO NOTHING";
    database.run(
        insert.formatted(RANDOM_ID, "2025-01-01"), insert.formatted(RANDOM_ID, "2025-01-02"));

    assertThat(database.texts("SELECT count(*) FROM naive")).containsExactly("2");
    assertThatThrownBy(() ->
            database.run(
                "CREATE TABLE naive_3 (LIKE inbox, PRIMARY KEY (consumer, message_id))"
                    + " PARTITION BY RANGE (received_at)"))
        .hasMessageContaining("must include all partitioning columns");
  }

  @Test
  void should_go_on_to_recognise_what_was_there_before_the_days() throws SQLException {
    database.run("DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
    SchemaScripts.INBOX.apply(database.admin());
    String today = "overlay(inbox_first_id(now())::text PLACING '7' FROM 15)::uuid";
    database.run(
        "CREATE TEMP TABLE ids AS SELECT %s AS today".formatted(today),
        receiveNow("(SELECT today FROM ids)"),
        "SELECT inbox_create_partitioned(2)",
        "SELECT inbox_create_partitioned(2)");

    assertThat(database.texts(receiveNow("(SELECT today FROM ids)"))).isEmpty();
    // Today has a message in the default partition already, and stays there.
    assertThat(database.texts("SELECT count(*) FROM inbox_partitions() WHERE starts > now()"))
        .containsExactly("2");
    assertThat(database.texts("SELECT count(*) FROM inbox_partitions()")).containsExactly("3");
    database.run("DROP TABLE ids");
  }

  @Test
  void should_prune_a_day_at_once_when_all_of_it_is_old() throws SQLException {
    inbox.makeDays("2025-03-30", 1);
    for (int nr = 0; nr < 25; nr++) {
      database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", nr));
    }
    database.run(receive("2025-03-31 12:00", "2025-03-31 13:00", 1));

    // The first rows of the last day are old enough, and wait for the rest.
    assertThat(inbox.prune("2025-03-31 14:00")).containsExactly("25", "0", "0", "0");
    assertThat(inbox.rows()).containsExactly("inbox_p20250331|1");
    assertThat(inbox.prune("2025-04-01 00:00")).containsExactly("1", "0", "0", "0");
  }

  @Test
  void should_keep_what_is_young_and_delete_the_rest_row_by_row_when_a_message_came_late()
      throws SQLException {
    inbox.makeDays("2025-03-30", 0);
    for (int nr = 0; nr < 15; nr++) {
      database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", nr));
    }
    database.run(receive("2025-03-30 12:00", "2025-04-20 00:00", 99));

    assertThat(inbox.prune("2025-03-31 12:00")).containsExactly("0", "0", "0", "0");
    assertThat(inbox.prune("2025-04-01 00:00")).containsExactly("10", "5", "0", "0");
    assertThat(inbox.rows()).containsExactly("inbox_p20250330|1");
  }

  @Test
  void should_prune_what_fits_into_no_day_in_batches() throws SQLException {
    for (int nr = 0; nr < 15; nr++) {
      database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", nr));
    }
    database.run(receive("2025-03-30 12:00", "2025-03-30 15:00", 99));

    assertThat(inbox.prune("2025-03-30 14:00")).containsExactly("10", "5", "0", "0");
    assertThat(inbox.rows()).containsExactly("inbox_default|1");
  }

  @Test
  void should_be_pruned_by_the_same_function_as_a_plain_inbox() throws SQLException {
    inbox.makeDays("2025-03-30", 0);
    database.run(receive("2025-03-30 12:00", "2025-03-30 13:00", 1));

    assertThat(database.texts("SELECT inbox_prune('30 days')")).containsExactly("1");
    assertThat(database.texts("SELECT inbox_prune('30 days')")).containsExactly("0");
  }

  @Test
  void should_refuse_a_snapshot_that_can_not_see_the_last_messages_of_a_day() throws SQLException {
    try (Connection connection = database.connect()) {
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      assertThatThrownBy(() -> Sql.run(connection, "SELECT inbox_prune('30 days')"))
          .hasMessageContaining("expected READ COMMITTED");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "inbox_prune_until('infinity')   | expected a past timestamp for until and a timestamp for after, found infinity",
        "inbox_prune_until(NULL)         | found NULL and -infinity",
        "inbox_prune_until(now(), NULL)  | and NULL",
        "inbox_create_partitions(-1)     | expected 0 to 366 days ahead of a day, found -1 days",
        "inbox_create_partitions(0, 'infinity') | found 0 days ahead of infinity",
      })
  void should_refuse_the_call_when_an_argument_makes_no_sense(String call, String message) {
    assertThatThrownBy(() -> database.run("SELECT " + call)).hasMessageContaining(message);
  }

  @Test
  void should_leave_owner_and_rights_as_they_are() throws SQLException {
    database.run(
        "DROP SCHEMA public CASCADE",
        "CREATE SCHEMA public",
        "GRANT USAGE ON SCHEMA public TO PUBLIC",
        "DROP ROLE IF EXISTS inbox_applier",
        "CREATE ROLE inbox_applier LOGIN");
    SchemaScripts.INBOX.apply(database.admin());
    database.run(
        "GRANT INSERT, SELECT ON inbox TO inbox_applier", "SELECT inbox_create_partitioned(1)");

    try (Connection applier = database.connectAs("inbox_applier")) {
      assertThat(Sql.texts(applier, receiveNow(RANDOM_ID))).hasSize(1);
      assertThat(Sql.texts(applier, receiveNow(RANDOM_ID))).isEmpty();
      assertThatThrownBy(() -> Sql.run(applier, "DELETE FROM inbox"))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> Sql.run(applier, "SELECT inbox_create_partitions()"))
          .hasMessageContaining("permission denied");
    }
    database.run("DROP OWNED BY inbox_applier");
  }

  @Test
  void should_tell_to_make_it_first_when_a_plain_inbox_is_asked_for_partitions() throws Exception {
    database.run("DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
    SchemaScripts.INBOX.apply(database.admin());

    assertThatThrownBy(() -> database.run("SELECT inbox_create_partitions()"))
        .hasMessageContaining("Call inbox_create_partitioned() first");
  }

  private static String zeros() {
    return "00000000-0000-0000-0000-000000000000";
  }
}
