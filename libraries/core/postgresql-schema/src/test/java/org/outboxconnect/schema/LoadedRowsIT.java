package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rows whose positions say nothing about whether the slot has seen them. */
@Tag("ci")
class LoadedRowsIT {

  private static final List<String> PAYLOADS = List.of("1", "2", "3", "4", "5");
  private static final String LOAD =
      """
      INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, position, created_at) OVERRIDING SYSTEM VALUE
      SELECT gen_random_uuid(), 'order', 'a', 'Placed', to_jsonb(n), 4999 + n, '2025-01-01 12:00Z' FROM generate_series(1, 5) AS n
      """;

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_offer_rows_that_were_loaded_above_the_sequence_before_the_slot() throws Exception {
    database = TestDatabase.withOutbox(19);
    database.run(LOAD.formatted("outbox"));
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(CdcRelay.deliverFromTable(database.admin())).isEqualTo(PAYLOADS);
  }

  @Test
  void should_offer_the_sweep_the_rows_of_an_attached_partition() throws Exception {
    database = TestDatabase.withOutbox(19);
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1)", "SET outbox.table_name = daily");
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(
        "CREATE TABLE loaded (LIKE daily INCLUDING CONSTRAINTS INCLUDING DEFAULTS)",
        LOAD.formatted("loaded"),
        "ALTER TABLE daily ATTACH PARTITION loaded FOR VALUES FROM ('2025-01-01Z') TO ('2025-01-02Z')",
        "SELECT setval('daily_position_seq', 6000)");

    assertThat(DecodedInserts.next(database.admin())).isEmpty();
    assertThat(
            database.texts(
                "SELECT positions FROM outbox_cdc_waiting('outbox', 'daily', 0, 6000, '{}', 10)"))
        .containsExactly("{5000,5001,5002,5003,5004}");
  }
}
