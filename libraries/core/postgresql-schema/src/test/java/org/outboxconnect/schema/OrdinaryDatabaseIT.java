package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a DBA has restricted or set, and slots that are replaced by hand. */
@Tag("extended")
class OrdinaryDatabaseIT {

  private static final String GAP = "SELECT possible_gap FROM outbox_status";
  private static final String NEW_SLOT =
      "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')";

  /** Lists each table and TOAST table that vacuum would truncate, among those of the pattern. */
  private static final String TRUNCATED =
      """
      SELECT class.relname || CASE WHEN part.oid = class.oid THEN '' ELSE ' toast' END
      FROM pg_class AS class JOIN pg_class AS part ON part.oid IN (class.oid, class.reltoastrelid)
      WHERE class.relkind = 'r' AND class.relname ~ '^(%s)$' AND NOT coalesce(part.reloptions, '{}') @> '{vacuum_truncate=off}' ORDER BY 1
      """;

  @AutoClose private TestDatabase database;

  @Test
  void should_keep_the_pages_of_old_and_new_tables_unless_the_user_has_chosen() throws Exception {
    database = TestDatabase.empty(18);
    for (var script : SchemaScripts.OUTBOX.scripts().subList(0, 30)) {
      database.run(script.text());
    }
    for (var script : SchemaScripts.INBOX.scripts().subList(0, 9)) {
      database.run(script.text());
    }
    database.run(
        "SELECT outbox_create_polling(outbox_create('public', 'chosen'))",
        "ALTER TABLE chosen SET (vacuum_truncate = on)",
        "SELECT outbox_create_partitioned('public', 'daily', 0), inbox_create_partitioned(0)");

    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.OUTBOX, null);
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, null);
    database.run(
        "SELECT outbox_create_polling(outbox_create('public', 'later'))",
        "SELECT outbox_create_partitions('daily', 2), inbox_create_partitions(2)");

    String emptying =
        "outbox(_parked|_copies|_heartbeat|_held|_fallback)?|(chosen|later|daily).*|inbox_(p[0-9]+|default|attempt)";
    assertThat(database.texts(TRUNCATED.formatted(emptying)))
        .containsExactly("chosen", "outbox_fallback", "outbox_held", "outbox_held toast");
    assertThat(
            database.texts(
                "SELECT unnest(reloptions) FROM pg_class WHERE oid = (SELECT reltoastrelid FROM pg_class WHERE relname = 'outbox_copies')"))
        .contains("autovacuum_vacuum_scale_factor=0.05");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT ON pg_stat_activity", "EXECUTE ON FUNCTION pg_control_system()"})
  void should_store_a_copy_when_it_may_not_ask_whether_that_is_needed(String privilege)
      throws Exception {
    startWithConnector("0s");
    database.run("REVOKE " + privilege + " FROM PUBLIC");

    write(1);

    assertThat(database.texts("SELECT event -> 'payload' FROM outbox_copies")).containsExactly("1");
  }

  @Test
  void should_accept_a_heartbeat_and_a_new_rule_without_pg_stat_activity() throws Exception {
    startWithConnector("default");
    database.run("REVOKE SELECT ON pg_stat_activity FROM PUBLIC");

    try (Connection open = database.connectAs("outbox_writer")) {
      Sql.run(open, "BEGIN", "SELECT outbox_write('o', 'a', 'E', '1')");
      beat("26 s");

      assertThat(database.texts("SELECT subject FROM outbox_bookmarks"))
          .contains("open at new rule");
    }
  }

  @Test
  void should_store_a_fallback_row_when_it_may_not_see_the_slot() throws Exception {
    startWithConnector("default");
    database.run("REVOKE SELECT ON pg_replication_slots FROM PUBLIC");

    write(1);

    database.run("GRANT SELECT ON pg_replication_slots TO PUBLIC");
    assertThat(CdcRelay.publishFallbackRows(database.admin())).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"payload\": \"tombstone", "topic\": \"unlisted"})
  void should_check_a_reserved_header_that_is_spelled_with_an_escape(String rest) throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    String headers = "{\"\\u005f_connect.outbox." + rest + "\"}";

    assertThatThrownBy(
            () ->
                database.run(
                    "SELECT outbox_write('{NULL}'::uuid[], '{o}'::text[], '{a}'::text[], '{E}'::text[], ARRAY['null'], ARRAY['%s'])"
                        .formatted(headers)))
        .hasMessageContaining("does not accept");
  }

  @Test
  void should_record_a_second_gap_when_a_new_slot_is_lost_before_it_is_recorded() throws Exception {
    loseFirstSlot();
    database.run(NEW_SLOT);
    write(1);
    assertThat(database.texts("SELECT id FROM outbox")).as("the writer trusts it").isEmpty();

    database.dropSlot();
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(database.texts(GAP)).singleElement().asString().contains("dropped or invalidated");
  }

  @Test
  void should_record_no_gap_when_debeziums_class_takes_the_new_slot() throws Exception {
    loseFirstSlot();
    SchemaScripts.ADMIN.apply(database.admin());
    database.run("SELECT outbox_set_relay('unknown')");
    write(1);

    database.run("SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())");

    assertThat(database.texts("SELECT outbox_slot_skip('outbox')")).containsExactly("null");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_record_a_second_gap_when_a_new_slot_is_recreated_before_its_connector_starts(
      boolean wasScriptInterrupted) throws Exception {
    loseFirstSlot();
    if (wasScriptInterrupted) {
      database.run(NEW_SLOT);
    }
    SchemaScripts.ADMIN.apply(database.admin());
    database.run("SELECT outbox_clear_gap('outbox')");
    write(1);

    database.dropSlot();
    database.run(NEW_SLOT);
    CdcRelay.register(database.admin());

    assertThat(database.texts(GAP)).singleElement().asString().contains("recreated or advanced");
  }

  private void loseFirstSlot() throws SQLException {
    startWithConnector("never");
    database.dropSlot();
    database.run("SELECT outbox_slot_gone()", "SELECT outbox_clear_gap('outbox')");
  }

  private void startWithConnector(String copyAfter) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(18);
    CdcRelay.register(database.admin());
    database.run("SELECT outbox_set_copy_after('%s')".formatted(copyAfter));
    beat("25 s");
  }

  private void beat(String healthyAge) throws SQLException {
    try (Connection relay = database.connectAs("outbox_relay")) {
      Sql.run(
          relay,
          "SELECT outbox_beat('outbox', now()) FROM set_config('outbox.healthy_age', '%s', true)"
              .formatted(healthyAge));
    }
  }

  private void write(int payload) throws SQLException {
    try (Connection writer = database.connectAs("outbox_writer")) {
      Sql.run(writer, "SELECT outbox_write('o', 'a', 'E', '%d')".formatted(payload));
    }
  }
}
