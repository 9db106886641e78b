package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts.Script;

/** Rows whose positions say nothing about whether the slot has seen them. */
@Tag("ci")
class LoadedRowsIT {

  private static final List<String> PAYLOADS = List.of("1", "2", "3", "4", "5");
  private static final String LOAD =
      """
      INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, position, created_at) OVERRIDING SYSTEM VALUE
      SELECT gen_random_uuid(), 'order', 'a', 'Placed', to_jsonb(n), 4999 + n, '2025-01-01 12:00Z' FROM generate_series(1, 5) AS n
      """;
  private static final String SET_SEQUENCE = "SELECT setval('outbox_position_seq', 6000)";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_resend_rows_that_were_loaded_above_the_sequence_before_the_slot() throws Exception {
    database = TestDatabase.withOutbox(18);
    database.run(LOAD.formatted("outbox"));
    SchemaScripts.ADMIN.apply(database.admin());

    assertThatThrownBy(() -> database.run("SELECT outbox_resend(keep_rows => true)"))
        .hasMessageContaining(
            "SELECT setval('public.outbox_position_seq', 5004) WHERE nextval('public.outbox_position_seq') < 5004");
    database.run(SET_SEQUENCE);

    assertMarkedOnlyAfterResending("outbox");
  }

  @Test
  void should_correct_the_baseline_of_the_previous_version() throws Exception {
    List<Script> scripts = SchemaScripts.OUTBOX.scripts();
    database = TestDatabase.empty(18);
    run(scripts.subList(0, 11));
    database.run(LOAD.formatted("outbox"));
    SchemaScripts.ADMIN.apply(database.admin());
    assertThat(database.texts("SELECT baseline FROM outbox_marks")).containsExactly("0");

    run(scripts.subList(11, scripts.size()));
    database.run(SET_SEQUENCE);

    assertMarkedOnlyAfterResending("outbox");
  }

  @Test
  void should_resend_rows_that_came_with_an_attached_partition() throws Exception {
    database = TestDatabase.withOutbox(18);
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1)", "SET outbox.table_name = daily");
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(
        "CREATE TABLE loaded (LIKE daily INCLUDING CONSTRAINTS INCLUDING DEFAULTS)",
        LOAD.formatted("loaded"),
        "ALTER TABLE daily ATTACH PARTITION loaded FOR VALUES FROM ('2025-01-01Z') TO ('2025-01-02Z')",
        "SELECT setval('daily_position_seq', 6000)");

    assertMarkedOnlyAfterResending("daily");
  }

  @Test
  void should_resend_once_when_the_sequence_was_restarted_below_the_baseline() throws Exception {
    database = TestDatabase.withOutbox(18);
    database.run(SET_SEQUENCE);
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(
        "TRUNCATE outbox RESTART IDENTITY",
        "SELECT outbox_append('order', 'a', 'Placed', to_jsonb(n)) FROM generate_series(1, 5) AS n");
    assertThat(DecodedInserts.next(database.admin())).hasSize(5);

    assertMarkedOnlyAfterResending("outbox");
  }

  private void assertMarkedOnlyAfterResending(String outbox) throws SQLException {
    String unpublished = "SELECT payload FROM %s WHERE published_at IS NULL".formatted(outbox);
    String resend = "SELECT outbox_resend(keep_rows => true, outbox => '%s')".formatted(outbox);

    assertThat(deliverAndMark(outbox)).isEmpty();
    assertThat(database.texts(unpublished)).hasSize(5);
    assertThat(database.texts("SELECT problem_code FROM outbox_status")).contains("rows_missed");

    assertThat(database.texts(resend)).containsExactly("5");
    assertThat(database.texts(resend)).containsExactly("0");
    assertThat(deliverAndMark(outbox)).isEqualTo(PAYLOADS);
    assertThat(database.texts(unpublished)).isEmpty();
  }

  private List<String> deliverAndMark(String outbox) throws SQLException {
    List<String> delivered = new ArrayList<>();
    for (int call = 0; call < 4; call++) {
      database.run("SELECT outbox_mark_published(outbox => '%s')".formatted(outbox));
      DecodedInserts.next(database.admin()).forEach(row -> delivered.add(row.get("payload")));
    }
    return delivered;
  }

  private void run(List<Script> scripts) throws SQLException {
    for (Script script : scripts) {
      database.run(script.text());
    }
  }
}
