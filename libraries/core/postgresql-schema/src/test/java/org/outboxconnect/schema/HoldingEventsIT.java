package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The functions with which the connector stores and reads held events. */
@Tag("ci")
class HoldingEventsIT {

  private TestDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutbox(19);
    beginSession();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_read_rows_in_proportion_to_the_page_when_the_statistics_show_one_aggregate()
      throws SQLException {
    hold(1, 5_000, "7", "'0/0'::pg_lsn + n");
    database.run("ANALYZE outbox_held");
    try (Connection connection = database.connect()) {
      connection.setAutoCommit(false);

      Sql.run(
          connection,
          holding(5_001, 5_100, "n", "'0/0'::pg_lsn + n"),
          holding(4_901, 5_000, "7", "'0/0'::pg_lsn + n"));
      assertThat(
              Sql.texts(
                  connection,
                  "SELECT count(*) FROM outbox_cdc_held_among('outbox', ARRAY(SELECT generate_series(5091, 5190)::bigint))"))
          .containsExactly("10");
      assertThat(
              Sql.texts(
                  connection,
                  "SELECT count(*) || '/' || count(column_texts) FROM outbox_cdc_held_page('outbox', 5000, 1024, 1000000)"))
          .containsExactly("200/100");

      String reads =
          "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'outbox_held'";
      assertThat(Long.parseLong(Sql.texts(connection, reads).get(0))).isBetween(200L, 2_000L);
    }
  }

  @Test
  void should_hold_the_event_of_a_renamed_outbox() throws SQLException {
    database.run("ALTER TABLE outbox RENAME TO events_out");

    hold(1, 1, "7", "'0/1'");

    assertThat(database.texts("SELECT outbox_table FROM outbox_held"))
        .containsExactly("events_out");
  }

  @Test
  void should_recognize_a_row_from_the_table_only_within_its_aggregate() throws SQLException {
    hold(1, 1, "7", "'0/1'");

    hold(1, 1, "7", "NULL");
    hold(1, 1, "8", "NULL");

    assertThat(database.texts("SELECT aggregate_hash FROM outbox_held ORDER BY place"))
        .containsExactly("7", "8");
  }

  @Test
  void should_resolve_an_event_that_waits_for_its_topic_only_by_its_id() throws SQLException {
    hold(1, 2, "n", "'0/0'::pg_lsn + n");
    database.run("UPDATE outbox_held SET state = 'topic_missing'");

    assertThat(database.texts("SELECT outbox_release()")).containsExactly("0");
    database.run(
        "SELECT outbox_discard(ARRAY[md5('1')::uuid])",
        "SELECT outbox_correct(md5('2')::uuid, '{\"payload\": 3}')",
        "SELECT outbox_release(ARRAY[md5('2')::uuid])");

    assertThat(database.texts("SELECT state, column_texts FROM outbox_held"))
        .containsExactly("queued|{3}");
  }

  private void beginSession() throws SQLException {
    database.run("SELECT outbox_cdc_held_begin('outbox', md5('session')::uuid)");
  }

  private void hold(int first, int last, String hash, String lsn) throws SQLException {
    database.run(holding(first, last, hash, lsn));
  }

  /** The expressions can use the event's number, n. */
  private static String holding(int first, int last, String hash, String lsn) {
    return """
    SELECT outbox_cdc_hold('outbox', md5('session')::uuid, jsonb_agg(jsonb_build_object(
      'id', md5(n::text)::uuid, 'table_name', 'public.outbox', 'position', n, 'hash', %s, 'lsn', %s, 'topic', 't', 'state', 'queued',
      'names', ARRAY['payload'], 'types', ARRAY['JSON'], 'texts', ARRAY[n::text]) ORDER BY n))
    FROM generate_series(%d, %d) AS n\
    """
        .formatted(hash, lsn, first, last);
  }
}
