package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** PostgreSQL 17.6 reads freed memory if a session decodes a row again after a decoding error. */
@RequiredTool({"psql", "postgres-17.6"})
@Tag("extended")
class DecodingErrorIT {

  private static final String DECODE =
      "SELECT count(*) FROM pg_logical_slot_peek_binary_changes('outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')";

  /** Between calls, pgoutput's table cache exists only if an error has left it behind. */
  private static final String CACHES =
      "SELECT 'stale caches: ' || count(*) FROM pg_backend_memory_contexts WHERE name = 'logical replication output relation cache'";

  private PostgresServer server;
  private Connection admin;

  @BeforeEach
  void writeFiveEvents() throws SQLException {
    server = PostgresServer.builder().installed("17.6").start(WorkFolder.create());
    admin = server.connect();
    SchemaScripts.OUTBOX.apply(admin);
    SchemaScripts.ADMIN.apply(admin);
    Event.numbered(admin, "outbox_write", 1, 2, 3, 4, 5);
  }

  @AfterEach
  void stop() throws SQLException {
    admin.close();
    server.close();
  }

  @Test
  void should_repair_a_slot_when_the_session_has_failed_to_decode_it() throws Exception {
    Sql.run(admin, "DROP PUBLICATION outbox", "CREATE TABLE other AS SELECT 1 AS n");
    SchemaScripts.ADMIN.apply(admin);

    assertThat(runAfterDecodingError("SELECT", "repair_slot.sql"))
        .contains("publication \"outbox\" does not exist", "was undecodable: advanced");

    assertThat(Sql.texts(admin, "SELECT payload FROM outbox ORDER BY position"))
        .containsExactly("1", "2", "3", "4", "5");

    server.kill();
    server.start();
    admin = server.connect();
    assertThat(Sql.texts(admin, DECODE)).as("a crash does not undo it").hasSize(1);
  }

  @Test
  void should_retire_a_slot_when_the_session_has_failed_to_decode_it() throws Exception {
    Sql.run(
        admin,
        "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(repeat('x', 1000))) FROM generate_series(1, 200)");

    assertThat(
            runAfterDecodingError("SET work_mem = 64; SET temp_file_limit = 0", "retire_slot.sql"))
        .contains("exceeds", "temp_file_limit", "is retired");

    assertThat(Sql.texts(admin, "SELECT count(*) FROM outbox")).containsExactly("205");
  }

  private String runAfterDecodingError(String settings, String file) throws Exception {
    String output =
        new Shell(server, admin.getCatalog())
            .run(
                0,
                List.of(
                    "psql",
                    "--command=" + settings,
                    "--command=" + DECODE,
                    "--command=RESET ALL",
                    "--command=" + CACHES,
                    "--file=schema/recovery/" + file,
                    "--command=" + CACHES));
    assertThat(output).containsSubsequence("stale caches: 1", "stale caches: 0");
    return output;
  }
}
