package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.RequiredTool;

/** The migrations as other people run them: by the plain owner of a schema that isn't public. */
@Tag("extended")
class SchemaToolsIT {

  private static final String OWNER = "plain_owner";
  private static final String PASSWORD = "plain";

  /** Our objects that the other role may use. The migrations open some routines to PUBLIC. */
  private static final String GRANTED =
      """
      SELECT name FROM (
        SELECT relname, relacl, 0 FROM pg_class UNION ALL SELECT proname, proacl, NULL FROM pg_proc
      ) AS object (name, acl, public), aclexplode(acl)
      WHERE name ~ '^(outbox|inbox)(?!_schema_history)' AND grantee IN (public, 'pg_signal_backend'::regrole)
      """;

  @ParameterizedTest(name = "{0}, PostgreSQL {1}")
  @CsvSource({"PSQL, 14", "FLYWAY, 19", "LIQUIBASE, 19"})
  @RequiredTool("psql")
  void should_deliver_when_a_tool_has_run_the_migrations(MigrationTool tool, int major)
      throws Exception {
    migrateAndDeliver(tool, major);
  }

  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {14, 15, 16, 17, 18, 19})
  @Tag("soak")
  @RequiredTool("psql")
  void should_deliver_on_each_version_when_any_tool_has_run_the_migrations(int major)
      throws Exception {
    for (MigrationTool tool : MigrationTool.values()) {
      migrateAndDeliver(tool, major);
    }
  }

  /** The guide's baselineOnMigrate writes an entry of its own only if the schema is not empty. */
  @ParameterizedTest(name = "empty schema: {0}")
  @ValueSource(booleans = {true, false})
  void should_let_flyway_install_with_the_baseline(boolean isEmpty) throws Exception {
    try (TestDatabase database = TestDatabase.empty(18)) {
      database.run("SET search_path = outbox_connect");
      if (!isEmpty) {
        database.run(
            "CREATE SCHEMA outbox_connect",
            "CREATE TABLE outbox_copies (note text)",
            "GRANT SELECT ON outbox_copies TO PUBLIC");
      }
      String own = "SELECT oid, relowner, relacl FROM pg_class WHERE relname = 'outbox_copies'";
      List<String> before = database.texts(own);

      MigrationTool.FLYWAY.migrate(
          database, database.server().user(), database.server().password());

      assertThat(
              database.texts(
                  "SELECT type FROM outbox_schema_history WHERE type <> 'SCHEMA' ORDER BY installed_rank"))
          .startsWith("SQL_BASELINE");
      assertThat(
              database.texts(
                  "SELECT outbox_installed_version(), to_regproc('outbox_mark_published')"))
          .containsExactly(SchemaScripts.OUTBOX.scripts().size() + "|null");
      assertThat(database.texts(own)).isEqualTo(before);
    }
  }

  @ParameterizedTest(name = "{0}: {1} TO {2}")
  @CsvSource({
    "FLYWAY, '', pg_signal_backend",
    "FLYWAY, IN SCHEMA outbox_connect, PUBLIC",
    "LIQUIBASE, '', PUBLIC",
    "LIQUIBASE, IN SCHEMA outbox_connect, pg_signal_backend"
  })
  void should_give_no_access_through_default_privileges(
      MigrationTool tool, String scope, String grantee) throws Exception {
    try (TestDatabase database = TestDatabase.empty(19);
        Connection other = database.connectAs("pg_signal_backend")) {
      createSchemaWithDefaultPrivileges(database, scope, grantee);

      tool.migrate(database, database.server().user(), database.server().password());

      Sql.run(other, "SET search_path = outbox_connect");
      SoftAssertions softly = new SoftAssertions();
      for (String statement :
          List.of(
              "SELECT outbox_append('order', 'a', 'Placed', '1')",
              "SELECT payload FROM outbox",
              "DELETE FROM outbox",
              "SELECT setval('outbox_position_seq', 1)",
              "SELECT * FROM inbox_parked",
              "TRUNCATE inbox")) {
        softly
            .assertThat(catchThrowable(() -> Sql.run(other, statement)))
            .as(statement)
            .hasMessageContaining("permission denied");
      }
      softly.assertAll();
      assertThat(database.texts(GRANTED)).isEmpty();
    }
  }

  /** A service may depend on its default privileges, so it also needs them on new objects. */
  @ParameterizedTest
  @EnumSource(names = {"FLYWAY", "LIQUIBASE"})
  void should_take_nothing_from_a_role_that_had_a_privilege_before_an_upgrade(MigrationTool tool)
      throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      String admin = database.server().user();
      createSchemaWithDefaultPrivileges(database, "", "pg_signal_backend");
      tool.migrateOutboxTo40(database, admin, database.server().password());
      database.run("GRANT SELECT (id) ON outbox_connect.outbox TO pg_signal_backend");

      tool.migrate(database, admin, database.server().password());

      assertThat(database.texts(GRANTED)).isNotEmpty().allMatch(name -> name.startsWith("outbox"));
    }
  }

  private static void createSchemaWithDefaultPrivileges(
      TestDatabase database, String scope, String grantee) throws SQLException {
    database.run("CREATE SCHEMA outbox_connect", "GRANT USAGE ON SCHEMA outbox_connect TO PUBLIC");
    for (String kind : List.of("TABLES", "SEQUENCES", "ROUTINES")) {
      database.run(
          "ALTER DEFAULT PRIVILEGES %s GRANT ALL ON %s TO %s".formatted(scope, kind, grantee));
    }
  }

  /** A writer's commit reads outbox_slots, which V41 locks before it waits for that writer. */
  @ParameterizedTest
  @EnumSource(names = {"FLYWAY", "LIQUIBASE"})
  @Tag("extended")
  void should_let_an_open_writer_commit_while_a_tool_applies_v41(MigrationTool tool)
      throws Exception {
    try (TestDatabase database = TestDatabase.empty(19);
        Connection writer = database.connect();
        ExecutorService threads = Executors.newCachedThreadPool()) {
      String admin = database.server().user();
      database.run("CREATE SCHEMA outbox_connect", "SET search_path = outbox_connect");
      tool.migrateOutboxTo40(database, admin, database.server().password());
      String write = "SELECT outbox_connect.outbox_append('order', 'a', 'Placed', '1')";
      writer.setAutoCommit(false);
      Sql.run(writer, "SET LOCAL lock_timeout = '3s'", write);
      database.run(write);

      Future<?> upgrade =
          threads.submit(() -> {
            tool.migrate(database, admin, database.server().password());
            return null;
          });
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(20))
          .pollInSameThread()
          .until(() ->
              !database
                  .texts(
                      "SELECT 1 FROM pg_locks WHERE relation = 'outbox'::regclass AND NOT granted")
                  .isEmpty());
      writer.commit();
      upgrade.get();

      assertThat(database.texts("SELECT count(first_position) FROM outbox"))
          .as("the rows that have moved without waiting for three seconds")
          .containsExactly("1");
    }
  }

  @Test
  @RequiredTool("psql")
  void should_fail_and_change_nothing_when_psql_runs_a_migration_twice() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      Shell shell = new Shell(database.server(), database.name());
      String file = "schema/migrations/outbox/V1__outbox.sql";
      shell.psql("-1", "-f", file);
      database.run("SELECT outbox_write('Order', '42', 'OrderPlaced', '{}')");

      assertThat(shell.run(3, List.of("psql", "-v", "ON_ERROR_STOP=1", "-1", "-f", file)))
          .contains("relation \"outbox\" already exists");
      assertThat(database.texts("SELECT aggregate_id FROM outbox")).containsExactly("42");
    }
  }

  /** On 14, because pg_dump can't read servers that are newer than itself. */
  @Test
  @RequiredTool("pg_dump")
  void should_write_in_another_database_when_it_was_dumped_and_restored() throws Exception {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(14);
        TestDatabase copy = TestDatabase.empty(14)) {
      Event.call(database.admin(), "outbox_append", anEvent().withPayload("1"));
      Shell shell = new Shell(database.server(), database.name()).with("COPY", copy.name());
      shell.run(
          0,
          List.of(
              "bash", "-o", "pipefail", "-c", "pg_dump | psql -v ON_ERROR_STOP=1 -d \"$COPY\""));

      Event.write(copy.admin(), anEvent().withPayload("2")); // the slot is of the first database
      copy.run("SELECT outbox_create('public', 'outbox', 'copy')");
      SchemaScripts.ADMIN.apply(copy.admin());
      Event.write(copy.admin(), anEvent().withPayload("3"));
      Event.call(copy.admin(), "outbox_append", anEvent().withPayload("4"));

      assertThat(copy.texts("SELECT payload FROM outbox ORDER BY position"))
          .containsExactly("1", "2", "3", "4");
      assertThat(DecodedInserts.next(copy.admin(), "copy", "outbox"))
          .extracting(row -> row.get("payload"))
          .containsExactly("3", "4");
    }
  }

  private static void migrateAndDeliver(MigrationTool tool, int major) throws Exception {
    try (TestDatabase database = TestDatabase.empty(major)) {
      database.run(
          "DROP ROLE IF EXISTS " + OWNER,
          "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(OWNER, PASSWORD),
          "CREATE SCHEMA outbox_connect AUTHORIZATION " + OWNER,
          "GRANT CREATE ON SCHEMA public TO " + OWNER,
          "ALTER DEFAULT PRIVILEGES FOR ROLE %s IN SCHEMA public GRANT ALL ON TABLES TO pg_signal_backend"
              .formatted(OWNER));

      tool.migrate(database, OWNER, PASSWORD);

      database.run("SET search_path = outbox_connect");
      SchemaScripts.ADMIN.apply(database.admin());
      assertDelivered(database);
      assertThat(
              database.texts(
                  "SELECT relname FROM pg_class, aclexplode(relacl) WHERE grantee = 'pg_signal_backend'::regrole"))
          .as("the tables with the default privileges of the application's schema")
          .isEmpty();
    }
  }

  private static void assertDelivered(TestDatabase database) throws SQLException {
    Event.call(database.admin(), "outbox_connect.outbox_append", anEvent());
    Event.write(database.admin(), anEvent());

    assertThat(DecodedInserts.next(database.admin())).hasSize(2);
    assertThat(database.texts("SELECT id FROM outbox_connect.outbox")).hasSize(2);
    assertThat(database.texts("SELECT * FROM outbox_connect.inbox")).isEmpty();
    assertThat(
            database.texts(
                "SELECT DISTINCT proowner::regrole FROM pg_proc WHERE proname LIKE 'outbox%'"))
        .containsExactly("outbox_owner");
  }
}
