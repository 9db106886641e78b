package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.outboxconnect.testing.RequiredTool;

/** {@code 3_slot.sql} while another session changes the catalog during slot creation. */
@Tag("ci")
class SlotCreationUnderLoadIT {

  private static final List<SchemaScripts.Script> SCRIPTS = SchemaScripts.ADMIN.scripts();

  @ParameterizedTest(name = "PostgreSQL {0}")
  @PostgresVersions
  void should_create_the_slot_through_jdbc(int major) throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(major);
        Connection admin = database.connect()) {
      database.run(SCRIPTS.get(0).text(), SCRIPTS.get(1).text());

      runUnderLoad(database, () -> admin.createStatement().execute(SCRIPTS.get(2).text()));

      Event.call(admin, "outbox_write", anEvent());
      assertThat(DecodedInserts.next(admin)).hasSize(1);
    }
  }

  @Test
  @RequiredTool("psql")
  void should_create_the_slots_of_all_shards_through_psql() throws Exception {
    try (TestDatabase database = TestDatabase.withOutbox(19)) {
      database.run(
          "SELECT outbox_create('public', 'outbox', 'outbox', 'outbox', 2)",
          "SET outbox.shards = 2",
          SCRIPTS.get(0).text(),
          SCRIPTS.get(1).text());
      Shell shell =
          new Shell(database.server(), database.name()).with("PGOPTIONS", "-c outbox.shards=2");

      String output = runUnderLoad(database, () -> shell.psql("-f", "schema/admin/3_slot.sql"));

      assertThat(output).doesNotContain("WARNING");
      assertThat(database.texts("SELECT slot_name FROM pg_replication_slots"))
          .containsExactlyInAnyOrder("outbox_2_0", "outbox_2_1");
    }
  }

  /**
   * Slot creation waits for the open transactions twice. It decodes the catalog changes of a
   * transaction that begins and commits during the second wait.
   */
  private static <T> T runUnderLoad(TestDatabase database, Callable<T> script) throws Exception {
    try (Connection first = database.connect();
        Connection second = database.connect()) {
      String firstTransaction = beginWriting(first);
      CompletableFuture<T> result = Background.run(script);
      awaitWaitFor(database, firstTransaction);
      String secondTransaction = beginWriting(second);
      first.commit();
      awaitWaitFor(database, secondTransaction);
      database.run("CREATE TEMPORARY TABLE report (line text)");
      second.commit();
      return result.get(1, TimeUnit.MINUTES);
    }
  }

  private static String beginWriting(Connection writer) throws SQLException {
    writer.setAutoCommit(false);
    Event.call(writer, "outbox_write", anEvent());
    return Sql.texts(writer, "SELECT pg_current_xact_id()::xid").get(0);
  }

  private static void awaitWaitFor(TestDatabase database, String transaction) {
    Background.await(
        database, "SELECT 1 FROM pg_locks WHERE NOT granted AND transactionid = " + transaction);
  }
}
