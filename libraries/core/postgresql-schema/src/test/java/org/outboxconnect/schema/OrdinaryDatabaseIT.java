package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a DBA has restricted or set. */
@Tag("extended")
class OrdinaryDatabaseIT {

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
    database = TestDatabase.empty(19);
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
        "outbox(_parked|_heartbeat|_held)?|(chosen|later|daily).*|inbox_(p[0-9]+|default|attempt)";
    assertThat(database.texts(TRUNCATED.formatted(emptying)))
        .containsExactly("chosen", "outbox_held", "outbox_held toast");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT ON pg_stat_activity",
        "SELECT ON pg_replication_slots",
        "EXECUTE ON FUNCTION pg_control_system()"
      })
  void should_write_without_a_privilege_that_public_usually_has(String privilege) throws Exception {
    database = TestDatabase.withOutboxAndSlot(19);
    CdcRelay.register(database.admin());
    database.run("REVOKE " + privilege + " FROM PUBLIC");

    try (Connection writer = database.connectAs("outbox_writer")) {
      Event.numbered(writer, "outbox_write", 1);
    }

    assertThat(CdcRelay.deliver(database.admin())).containsExactly("1");
  }

  @Test
  void should_accept_a_heartbeat_without_pg_stat_activity() throws Exception {
    database = TestDatabase.withOutboxAndSlot(19);
    database.run("REVOKE SELECT ON pg_stat_activity FROM PUBLIC");

    try (Connection relay = database.connectAs("outbox_relay")) {
      CdcRelay.register(relay);
      Sql.run(relay, CdcRelay.BEAT);
    }

    assertThat(database.texts("SELECT slot_name FROM outbox_heartbeat")).contains("outbox");
  }

  @ParameterizedTest
  @ValueSource(strings = {"payload\": \"tombstone", "topic\": \"unlisted"})
  void should_check_a_reserved_header_that_is_spelled_with_an_escape(String rest) throws Exception {
    database = TestDatabase.withOutboxAndSlot(19);
    String headers = "{\"\\u005f_connect.outbox." + rest + "\"}";

    assertThatThrownBy(() ->
            database.run(
                "SELECT outbox_write('{NULL}'::uuid[], '{o}'::text[], '{a}'::text[], '{E}'::text[], ARRAY['null'], ARRAY['%s'])"
                    .formatted(headers)))
        .hasMessageContaining("does not accept");
  }
}
