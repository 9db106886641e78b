package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** The commands of docs/operations/uninstalling.md. */
@Tag("ci")
@RequiredTool("psql")
@DisplayNameGeneration(ReplaceUnderscores.class)
class UninstallIT {

  private static final String LEFTOVERS =
      """
      SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace
      UNION ALL SELECT proname FROM pg_proc WHERE pronamespace = 'public'::regnamespace
      UNION ALL SELECT rolname FROM pg_roles WHERE rolname ~ '^outbox_'
      UNION ALL SELECT pubname FROM pg_publication
      UNION ALL SELECT slot_name FROM pg_replication_slots
      """;

  @Test
  void should_export_undelivered_events_and_leave_only_the_tables_of_the_service(
      @TempDir Path exports) throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Connection admin = server.connect()) {
      SchemaScripts.OUTBOX.apply(admin);
      SchemaScripts.INBOX.apply(admin);
      Sql.run(
          admin,
          "CREATE TABLE orders ()",
          "SELECT outbox_notify(true), inbox_create_partitioned()",
          "SELECT outbox_create_partitioned('public', 'daily')");
      SchemaScripts.ADMIN.apply(admin);
      Sql.run(admin, "SET outbox.table_name = daily");
      SchemaScripts.ADMIN.apply(admin);
      String undelivered = Event.write(admin, anEvent()).get(0).toString();
      Shell shell = new Shell(server, "postgres").with("TMPDIR", exports.toString());

      for (String heading : List.of("## The outbox", "## The inbox")) {
        shell.bash(String.join("", Readme.commands("uninstalling.md", heading)));
      }

      assertThat(exports.resolve("undelivered.csv")).content().contains(undelivered);
      assertThat(Sql.texts(admin, LEFTOVERS)).containsExactly("orders");
    }
  }
}
