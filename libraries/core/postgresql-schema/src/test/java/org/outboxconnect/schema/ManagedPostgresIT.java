package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.util.PSQLWarning;

/** Imitates the restrictions and defaults of managed services. */
@Tag("extended")
class ManagedPostgresIT {

  private static final String WRITE = "SELECT outbox_write('order', '42', 'OrderPlaced', '{}')";
  private static final String FUNCTIONS =
      "SELECT oid::regprocedure FROM pg_proc WHERE pronamespace = 'public'::regnamespace AND ";
  private static final String ROLES = SchemaScripts.ADMIN.scripts().get(0).text();

  @Test
  void should_work_without_the_wal_functions_when_logical_replication_is_off() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server =
            PostgresServer.builder().setting("wal_level", "replica").start(folder);
        Connection admin = server.connect()) {
      for (String function :
          List.of("pg_current_wal_lsn", "pg_current_wal_insert_lsn", "pg_current_wal_flush_lsn")) {
        disable(admin, function, "() RETURNS pg_lsn", "55000");
        assertThatThrownBy(() -> Sql.run(admin, "SELECT " + function + "()"))
            .hasFieldOrPropertyWithValue("SQLState", "55000");
      }
      disable(admin, "pg_walfile_name", "(pg_lsn) RETURNS text", "0A000");
      SchemaScripts.OUTBOX.apply(admin);
      Sql.run(admin, ROLES);

      for (String relay : List.of("unknown", "cdc", "switching", "polling")) {
        Sql.run(
            admin,
            "SELECT outbox_set_relay('%s')".formatted(relay),
            WRITE,
            WRITE,
            WRITE.replace("_write", "_append"),
            "SELECT outbox_cleanup('7 days')");
      }
      assertThat(Sql.texts(admin, "SELECT count(*) FROM outbox")).containsExactly("12");
      assertThat(Sql.texts(admin, "SELECT relay, pending_rows FROM outbox_status"))
          .containsExactly("polling|12");
      assertThat(Sql.texts(admin, "SELECT outbox_polling_register('outbox')"))
          .containsExactly("null");

      Sql.run(
          admin,
          "SELECT outbox_create_partitioned('public', 'daily', 0)",
          "SELECT outbox_create_partitions('daily', 0, current_date - 5)");
      String expired = "SELECT partition FROM outbox_expired_partitions('daily', '1 day', '{}')";
      assertThat(Sql.texts(admin, expired)).isNotEmpty();
      Sql.run(admin, "CALL outbox_drop_partitions('daily', '1 day', '{}')");
      assertThat(Sql.texts(admin, expired)).isEmpty();
    }
  }

  @Test
  void should_report_default_grants_with_the_command_that_revokes_them() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19)) {
      database.run(
          "CREATE ROLE anon",
          "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO anon",
          "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON SEQUENCES TO anon",
          "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON FUNCTIONS TO anon");
      SchemaScripts.OUTBOX.apply(database.admin());
      List<String> hints = hints(database, ROLES);
      try (Connection anon = database.connectAs("anon")) {
        Sql.run(anon, WRITE);

        assertThat(hints).hasSize(1);
        database.run(hints.get(0).substring(hints.get(0).indexOf("REVOKE")));
        assertThatThrownBy(() -> Sql.run(anon, WRITE)).hasMessageContaining("permission denied");
        assertThatThrownBy(() -> Sql.run(anon, "TABLE outbox"))
            .hasMessageContaining("permission denied");
      }
      assertThat(hints(database, ROLES)).isEmpty();
      assertThat(hints(database, "SELECT outbox_create('public', 'events')"))
          .singleElement()
          .asString()
          .contains("public.events_write(", "FROM anon");
    }
  }

  /** On 14, because pg_dump cannot read a server that is newer than itself. */
  @Test
  @RequiredTool({"pg_dump", "pg_restore"})
  void should_repair_the_privileges_after_a_restore_without_them(@TempDir Path folder)
      throws Exception {
    try (TestDatabase original = TestDatabase.withOutbox(14);
        TestDatabase restored = TestDatabase.empty(14)) {
      original.run(ROLES, "CREATE ROLE unrelated");
      String dump = folder.resolve("dump").toString();
      new Shell(original.server(), original.name()).run(0, List.of("pg_dump", "-Fc", "-f", dump));
      new Shell(restored.server(), restored.name())
          .run(0, List.of("pg_restore", "--no-acl", "-d", restored.name(), dump));
      try (Connection unrelated = restored.connectAs("unrelated");
          Connection writer = restored.connectAs("outbox_writer")) {
        Sql.run(unrelated, WRITE);

        assertThat(hints(restored, ROLES)).isEmpty();

        Sql.run(writer, WRITE);
        assertThat(Sql.texts(unrelated, FUNCTIONS + "has_function_privilege(oid, 'EXECUTE')"))
            .singleElement()
            .asString()
            .startsWith("outbox_check_event(");
      }
    }
  }

  @Test
  void should_leave_the_functions_of_the_application_unchanged() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "CREATE FUNCTION outbox_backlog() RETURNS integer RETURN 1",
          "CREATE FUNCTION outbox_write(order_id bigint) RETURNS integer RETURN 1");

      assertThat(hints(database, ROLES)).isEmpty();

      for (String unchanged : List.of("proowner <> 'outbox_owner'::regrole", "proacl IS NULL")) {
        assertThat(database.texts(FUNCTIONS + unchanged))
            .containsExactlyInAnyOrder("outbox_backlog()", "outbox_write(bigint)");
      }
    }
  }

  /** CREATE OR REPLACE would have no effect: the server finds a built-in function by its OID. */
  private static void disable(Connection admin, String function, String signature, String state)
      throws SQLException {
    Sql.run(
        admin,
        "ALTER FUNCTION %1$s RENAME TO original_%1$s".formatted(function),
        "CREATE FUNCTION pg_catalog.%s%s LANGUAGE plpgsql AS $$BEGIN RAISE SQLSTATE '%s'; END$$"
            .formatted(function, signature, state));
  }

  private static List<String> hints(TestDatabase database, String sql) throws SQLException {
    try (Statement statement = database.admin().createStatement()) {
      statement.execute(sql);
      List<String> hints = new ArrayList<>();
      for (SQLWarning next = statement.getWarnings(); next != null; next = next.getNextWarning()) {
        hints.add(((PSQLWarning) next).getServerErrorMessage().getHint());
      }
      return hints;
    }
  }
}
