package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.Manual;
import org.outboxconnect.testing.Manual.Block;
import org.outboxconnect.testing.RequiredTool;

/** Runs the psql commands and SQL statements of the pages on the schema, from top to bottom. */
@Tag("extended")
class ReadmeIT {

  @Test
  @RequiredTool("psql")
  void should_do_what_it_says_when_all_its_commands_and_statements_are_run() throws Exception {
    List<Block> blocks =
        Stream.of(
                "guides/install",
                "guides/database-review",
                "guides/security",
                "operations/partitioning",
                "reference/sql")
            .flatMap(page -> Manual.blocks(Manual.read("docs/" + page + ".md"), "schema").stream())
            .toList();
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server =
            PostgresServer.builder().setting("outbox.shared_roles", "off").start(folder)) {
      server.createDatabase("shop");
      for (Block block : blocks) {
        run(
            new Shell(server, "shop").with("PGOPTIONS", "-c search_path=outbox_connect,public"),
            block);
      }

      try (Connection superuser = login(server, server.user(), server.password())) {
        assertThat(DecodedInserts.next(superuser))
            .extracting(row -> row.get("event_type") + row.get("headers"))
            .containsExactly("OrderPlaced{}", "OrderPlaced{\"schema\": \"2\"}", "OrderPaid{}");
        for (String role : List.of("my_service", "outbox_connector", "outbox_watcher")) {
          Sql.run(superuser, "ALTER ROLE %s PASSWORD 'change-me'".formatted(role));
        }
      }
      assertRoles(server);
    }
  }

  @Test
  void should_clean_up_when_the_housekeeping_statements_are_run() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          Backlog.write("outbox_append", 2),
          "UPDATE outbox SET created_at = now() - interval '9 days', published_at = now() - interval '8 days' WHERE payload = '1'");

      database.run(
          Manual.only("docs/operations/housekeeping.md", "cleanup")
              .lines()
              .filter(line -> line.matches("(DO|SELECT) .*;"))
              .toArray(String[]::new));

      assertThat(database.texts("SELECT payload FROM outbox")).containsExactly("2");
    }
  }

  private static void run(Shell shell, Block block) throws Exception {
    if (block.language().equals("sql")) {
      shell.psql("-c", block.code());
    } else {
      shell.run(0, List.of("bash", "-e", "-c", block.code()));
    }
  }

  private static void assertRoles(PostgresServer server) throws SQLException {
    String emit = "SELECT pg_logical_emit_message(true, 'outbox.outbox_connect.outbox', '{}')";
    try (Connection service = login(server, "my_service", "change-me");
        Connection connector = login(server, "outbox_connector", "change-me");
        Connection watcher = login(server, "outbox_watcher", "change-me")) {
      Event.call(service, "outbox_connect.outbox_write", anEvent());
      Event.call(service, "my_schema.my_table_write", anEvent());
      assertThatThrownBy(() -> Sql.run(service, emit)).hasMessageContaining("permission denied");
      assertThatThrownBy(() -> Sql.run(service, emit.replace("'{}'", "'{}'::bytea")))
          .hasMessageContaining("permission denied");
      assertThat(DecodedInserts.next(connector, "my_slot", "my_publication")).hasSize(1);
      Sql.run(watcher, "SELECT count(*) FROM my_schema.my_table");
    }
  }

  private static Connection login(PostgresServer server, String role, String password)
      throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl("shop"), role, password);
  }
}
