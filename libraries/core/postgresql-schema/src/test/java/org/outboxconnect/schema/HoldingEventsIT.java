package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The functions with which the connector lists and reads held events. */
@Tag("ci")
class HoldingEventsIT {

  private TestDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutbox(19);
    database.run("SELECT outbox_set_relay('cdc')");
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_read_rows_in_proportion_to_the_page_when_the_statistics_show_one_aggregate()
      throws SQLException {
    write(5_100);
    database.run(holding(1, 5_000, "7"));
    database.run("ANALYZE outbox_held");
    try (Connection connection = database.connect()) {
      connection.setAutoCommit(false);

      Sql.run(connection, holding(5_001, 5_100, "position"), holding(4_901, 5_000, "7"));
      assertThat(
              Sql.texts(
                  connection,
                  "SELECT count(*) FROM outbox_cdc_held_among('outbox', ARRAY(SELECT generate_series(5091, 5190)::bigint))"))
          .containsExactly("10");
      assertThat(
              Sql.texts(
                  connection,
                  "SELECT count(*) || '/' || count(*) FILTER (WHERE is_free) FROM outbox_cdc_next_held('outbox', 'outbox', 4900, 1024)"))
          .containsExactly("200/100");

      String reads =
          "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'outbox_held'";
      assertThat(Long.parseLong(Sql.texts(connection, reads).get(0))).isBetween(200L, 2_000L);
    }
  }

  @Test
  void should_resolve_an_event_that_waits_for_its_topic_only_by_its_id() throws SQLException {
    write(2);
    database.run(holding(1, 2, "position"));
    database.run("UPDATE outbox_held SET state = 'topic_missing'");

    assertThat(database.texts("SELECT outbox_release()")).containsExactly("0");
    database.run(
        "SELECT outbox_discard(ARRAY[md5('1')::uuid])",
        "SELECT outbox_correct(md5('2')::uuid, '{\"payload\": 3}')",
        "SELECT outbox_release(ARRAY[md5('2')::uuid])");

    assertThat(
            database.texts(
                "SELECT state, payload FROM outbox_held FULL JOIN outbox ON id = event_id"))
        .containsExactly("queued|3");
  }

  private void write(int events) throws SQLException {
    database.run(
        "SELECT count(outbox_write('order', 'a', 'Placed', to_jsonb(n), id => md5(n::text)::uuid)) FROM generate_series(1, %d) AS n"
            .formatted(events));
  }

  private static String holding(int first, int last, String hash) {
    return CdcRelay.hold(
        "outbox", "position BETWEEN %d AND %d".formatted(first, last), hash, "queued");
  }
}
