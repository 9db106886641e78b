package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts.Script;

/** The migrations after V4 on a database that is in use. */
@Tag("extended")
class UpgradeFromV4IT {

  private static final List<Script> MIGRATIONS = SchemaScripts.OUTBOX.scripts();
  private static final String REGISTERED =
      "SELECT outbox_table, slot_name, publication_name, shards FROM %s.outbox_status ORDER BY outbox_table COLLATE \"C\"";
  private static final String CATALOG =
      """
      SELECT concat_ws(' ', pg_get_functiondef(oid), proowner::regrole, obj_description(oid, 'pg_proc'),
                       ARRAY(SELECT unnest(proacl)::text ORDER BY 1))
      FROM pg_proc WHERE pronamespace = 'public'::regnamespace
      UNION ALL
      SELECT concat_ws(' ', relname, relkind, relowner::regrole, ARRAY(SELECT unnest(relacl)::text ORDER BY 1))
      FROM pg_class WHERE relnamespace = 'public'::regnamespace
      UNION ALL SELECT published::text FROM pg_publication_tables AS published
      UNION ALL SELECT concat_ws(' ', outbox_table, relay, problem, possible_gap) FROM outbox_status
      """;

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @PostgresVersions
  void should_equal_a_fresh_database(int major) throws Exception {
    List<String> fresh;
    try (TestDatabase other = TestDatabase.withOutboxAndSlot(major)) {
      fresh = other.texts(CATALOG);
    }
    database = TestDatabase.empty(major);
    migrate(0, 4);
    database.administerOldVersion();
    database.upgrade(4);
    SchemaScripts.ADMIN.apply(database.admin());
    database.run(Readme.text("schema/upgrade/drop_functions.sql"));

    assertThat(database.texts(CATALOG)).containsExactlyInAnyOrderElementsOf(fresh);
  }

  @ParameterizedTest(name = "comments: {0}")
  @ValueSource(booleans = {true, false})
  void should_register_every_outbox_with_its_arguments(boolean hasComments) throws SQLException {
    database = TestDatabase.empty(19);
    migrate(0, 4);
    database.run(
        "CREATE SCHEMA \"My Shop\"",
        "SELECT outbox_create('My Shop', 'it''s \"odd\"', 'odd_1_0', 'It''s \"a\" \\ pub')",
        "SELECT outbox_create('public', 'sharded', 's_2', 'p''s_2', 12)",
        "SELECT outbox_create_partitioned('public', 'daily', 1, 'd', 'dp')",
        "SELECT outbox_create('public', 'own', 'o', 'op')",
        "ALTER TABLE own ADD tenant text CHECK (tenant <> '')",
        "SELECT outbox_create('public', 'own', 'o', 'op')",
        "CREATE TABLE lookalike (LIKE outbox INCLUDING ALL)",
        "CREATE SCHEMA tenant",
        "SET search_path = tenant");
    migrate(0, 4);
    database.run("SELECT outbox_create('tenant', 'outbox', 't', 'tp')");
    if (!hasComments) {
      database.run("DELETE FROM pg_description WHERE objoid >= 16384");
    }

    migrate(4, MIGRATIONS.size());
    database.run("RESET search_path");
    migrate(4, MIGRATIONS.size());

    assertThat(database.texts(REGISTERED.formatted("public")))
        .containsExactly(
            "\"My Shop\".\"it's \"\"odd\"\"\"|odd_1_0|It's \"a\" \\ pub|1",
            "public.daily|d|dp|1",
            "public.outbox|outbox|outbox|1",
            "public.own|o|op|1",
            "public.sharded|s_2|p's_2|12");
    assertThat(database.texts(REGISTERED.formatted("tenant")))
        .containsExactly("tenant.outbox|t|tp|1");
  }

  @ParameterizedTest
  @PostgresVersions
  void should_keep_writers_and_jobs_working_before_the_admin_files_run_again(int major)
      throws SQLException {
    database = TestDatabase.empty(major);
    database.run(
        "DROP ROLE IF EXISTS v4_migrator",
        "CREATE ROLE v4_migrator",
        "ALTER SCHEMA public OWNER TO v4_migrator",
        "SET ROLE v4_migrator");
    migrate(0, 4);
    database.run("RESET ROLE");
    SchemaScripts.ROLES.apply(database.admin());
    database.run("SET ROLE v4_migrator");
    migrate(4, MIGRATIONS.size());
    database.run("RESET ROLE");

    try (Connection writer = database.connectAs("outbox_writer");
        Connection housekeeper = database.connectAs("outbox_housekeeper")) {
      Event.numbered(writer, "outbox_write", 1);
      Event.numbered(writer, "outbox_emit", 2);
      Event.numbered(writer, "outbox_append", 3);
      assertThat(Sql.texts(housekeeper, "SELECT outbox_mark_published()")).containsExactly("0");

      database.run("SELECT outbox_set_relay('cdc')");
      assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "3");
      assertThat(Sql.texts(housekeeper, "SELECT outbox_cleanup('0')")).containsExactly("1");
    }
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
  }

  private void migrate(int from, int to) throws SQLException {
    for (Script script : MIGRATIONS.subList(from, to)) {
      database.run(script.text());
    }
  }
}
