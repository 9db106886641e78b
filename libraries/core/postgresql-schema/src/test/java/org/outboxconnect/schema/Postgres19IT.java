package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Publications that exclude tables, and logical decoding under {@code wal_level=replica}. */
@Tag("extended")
class Postgres19IT {

  private static final String EXCLUDE =
      "DROP PUBLICATION outbox; CREATE PUBLICATION outbox FOR ALL TABLES EXCEPT (TABLE %s) WITH (publish = 'insert')";

  @ParameterizedTest
  @CsvSource({"outbox, publication_incomplete", "outbox_heartbeat, heartbeat_unpublished"})
  void should_report_a_table_that_the_publication_excludes(String table, String problem)
      throws SQLException {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(19)) {
      database.run("SELECT outbox_set_relay('cdc')", EXCLUDE.formatted(table));

      assertThat(database.texts("SELECT problem_code FROM outbox_status")).containsExactly(problem);
      assertThatThrownBy(() -> database.run(SchemaScripts.ADMIN.scripts().get(1).text()))
          .hasMessageContainingAll("excludes public." + table, "SET ALL TABLES");
    }
  }

  @Test
  void should_not_take_an_exclusion_for_the_use_of_an_outbox() throws SQLException {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run("CREATE PUBLICATION warehouse FOR ALL TABLES EXCEPT (TABLE outbox)");

      assertThat(database.texts("SELECT problem_code FROM outbox_status")).containsExactly("null");
    }
  }

  @Test
  void should_end_the_wal_after_the_slot_while_decoding_is_on_and_after_it_has_gone_off()
      throws SQLException {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server =
            PostgresServer.builder().major(19).setting("wal_level", "replica").start(folder);
        Connection admin = server.connect()) {
      SchemaScripts.OUTBOX.apply(admin);
      SchemaScripts.ADMIN.apply(admin);
      String isAfterSlot =
          "SELECT outbox_wal_end() >= '%s'"
              .formatted(
                  Sql.texts(admin, "SELECT confirmed_flush_lsn FROM pg_replication_slots").get(0));
      assertThat(Sql.texts(admin, isAfterSlot)).as("with the slot").containsExactly("t");

      Sql.run(admin, "SELECT pg_drop_replication_slot('outbox')");
      await()
          .untilAsserted(() ->
              assertThat(Sql.texts(admin, "SHOW effective_wal_level")).containsExactly("replica"));

      assertThat(Sql.texts(admin, isAfterSlot)).as("without the slot").containsExactly("t");
    }
  }
}
