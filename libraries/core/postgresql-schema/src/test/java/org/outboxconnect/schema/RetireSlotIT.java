package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.outboxconnect.testing.RequiredTool;

/** recovery/retire_slot.sql drops a slot without losing an event. */
@RequiredTool("psql")
@Tag("extended")
class RetireSlotIT {

  private static final String SLOTS = "SELECT slot_name FROM pg_replication_slots";
  private static final String ROWS = "SELECT payload FROM outbox ORDER BY position";
  private static final String TROUBLE = "SELECT problem, possible_gap FROM outbox_status";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @PostgresVersions
  void should_resume_CDC_with_every_undelivered_event_in_order(int major) throws Exception {
    database = TestDatabase.withOutboxAndSlot(major);
    Connection admin = database.admin();
    CdcRelay.register(admin);
    Event.numbered(admin, "outbox_append", 0);
    CdcRelay.catchUp(admin);
    Event.numbered(admin, "outbox_write", 1);
    database.run("BEGIN");
    Event.numbered(admin, "outbox_append", 2);
    Event.numbered(admin, "outbox_emit", 3);
    database.run("COMMIT");

    assertThat(retire(0, "")).contains("is retired");
    assertThat(retire(0, "")).contains("does not exist");

    assertThat(database.texts(SLOTS)).isEmpty();
    assertThat(database.texts(TROUBLE).get(0)).contains("has been retired");
    Event.numbered(admin, "outbox_append", 4);
    Event.numbered(admin, "outbox_emit", 5);
    shell("").psql("-f", "schema/admin/3_slot.sql");
    CdcRelay.register(admin);
    Event.numbered(admin, "outbox_write", 6);
    assertThat(database.texts(TROUBLE)).containsExactly("null|null");
    assertThat(CdcRelay.publishFallbackRows(admin)).containsExactly("1", "2", "3", "4", "5");
    assertThat(Shards.payloads(database, 1)).containsExactly("6");
    assertThat(database.texts("SELECT payload, published_at IS NOT NULL FROM outbox ORDER BY 1"))
        .containsExactly("0|t", "2|t", "4|t");
  }

  @Test
  void should_give_the_polling_relay_the_events_of_a_leftover_slot() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    Event.numbered(database.admin(), "outbox_write", 1, 2);
    assertThat(database.texts("SELECT outbox_polling_register('outbox')").get(0))
        .contains("still retains WAL");
    Event.numbered(database.admin(), "outbox_write", 3);
    Event.numbered(database.admin(), "outbox_emit", 4);
    assertThat(database.texts(ROWS)).containsExactly("3", "4");
    database.run("UPDATE outbox SET published_at = now() WHERE payload = '3'");

    shell("").bash(Readme.commands("switching-relays.md", "## From CDC to polling").get(0));

    assertThat(
            database.texts(
                "SELECT payload FROM outbox WHERE published_at IS NULL ORDER BY position"))
        .containsExactly("1", "2", "4");
    assertThat(database.texts("SELECT id FROM outbox_fallback")).isEmpty();
    assertThat(database.texts(SLOTS)).isEmpty();
    assertThat(database.texts(TROUBLE)).containsExactly("null|null");
  }

  @Test
  void should_lose_no_event_of_a_running_writer() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<List<String>> writer =
        Background.run(
            () -> {
              List<String> ids = new ArrayList<>();
              try (Connection connection = database.connect()) {
                Sql.run(connection, "SET synchronous_commit = off");
                while (!done.get()) {
                  Sql.run(
                      connection,
                      "BEGIN ISOLATION LEVEL REPEATABLE READ",
                      "SELECT pg_sleep(0.002)");
                  ids.add(anEvent().callOne(connection, "outbox_write").toString());
                  Sql.run(connection, "COMMIT");
                }
              }
              return ids;
            });
    try {
      Background.await(database, "SELECT 1 FROM outbox_position_seq WHERE last_value > 20");
      retire(0, "");
    } finally {
      done.set(true);
    }

    assertThat(writer.get()).isEqualTo(database.texts("SELECT id FROM outbox ORDER BY position"));
  }

  @Test
  void should_keep_the_slot_while_a_transaction_is_open_or_prepared() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    try (Connection open = database.connect()) {
      Sql.run(open, "BEGIN");
      Event.numbered(open, "outbox_write", 1);
      assertThat(retire(3, "-c outbox.recovery_timeout=0")).contains("of process", "is open");
      Sql.run(open, "PREPARE TRANSACTION 'late'");
      assertThat(retire(3, "-c outbox.recovery_timeout=0")).contains("prepared transaction 'late'");
      Sql.run(open, "COMMIT PREPARED 'late'");
    }
    assertThatThrownBy(() -> database.run("SELECT outbox_resend(false)"))
        .hasMessageContaining("has been retired");

    retire(0, "");

    assertThat(database.texts(ROWS)).containsExactly("1");
  }

  @Test
  void should_restore_all_shards_unchanged_without_a_superuser() throws Exception {
    database = Shards.database(18, 2);
    database.run(
        "SELECT outbox_write('order', n::text, 'Größe', '{\"n\": 1.50}', '{\"a\": \"b\"}')"
            + " FROM generate_series(1, 20) AS n",
        "DROP ROLE IF EXISTS replicator",
        "CREATE ROLE replicator REPLICATION");

    shell("-c role=replicator")
        .with("PGCLIENTENCODING", "LATIN1")
        .psql("-f", "schema/recovery/retire_slot.sql");

    assertThat(database.texts(SLOTS)).isEmpty();
    assertThat(
            database.texts(
                "SELECT count(*), event_type, payload, headers FROM outbox GROUP BY 2, 3, 4"))
        .containsExactly("20|Größe|{\"n\": 1.50}|{\"a\": \"b\"}");
  }

  @Test
  void should_restore_the_outboxes_of_every_schema_that_shares_the_slot() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    database.run("CREATE SCHEMA tenant", "SET search_path = tenant");
    SchemaScripts.OUTBOX.apply(database.admin());
    SchemaScripts.ADMIN.apply(database.admin());
    database.run("RESET search_path");
    Event.numbered(database.admin(), "outbox_write", 1);
    Event.numbered(database.admin(), "tenant.outbox_write", 2);
    assertThat(database.texts("SELECT id FROM tenant.outbox")).isEmpty();

    retire(0, "");

    assertThat(database.texts(ROWS)).containsExactly("1");
    assertThat(database.texts("SELECT fallback_rows FROM tenant.outbox_status"))
        .containsExactly("1");
  }

  @Test
  void should_keep_a_slot_whose_events_it_cannot_copy() throws Exception {
    database = TestDatabase.withOutboxAndSlot(17);
    database.run(
        "CREATE TABLE unregistered (LIKE outbox INCLUDING ALL)",
        "ALTER PUBLICATION outbox ADD TABLE unregistered",
        "CREATE PUBLICATION other FOR TABLE outbox");
    assertThat(retire(3, "")).contains("unregistered outboxes", "public.unregistered");
    assertThat(retire(3, "-c outbox.publication_name=other")).contains("does not write to slot");
    assertThat(retire(3, "-c outbox.table_name=typo")).contains("no registered outbox");
    database.run("DROP PUBLICATION outbox");
    assertThat(retire(3, "")).contains("Run recovery/repair_slot.sql first");

    assertThat(database.texts(SLOTS)).containsExactly("outbox");
  }

  @Test
  void should_still_report_a_slot_that_was_dropped_by_hand() throws Exception {
    database = TestDatabase.withOutboxAndSlot(18);
    database.dropSlot();

    retire(0, "");

    assertThat(database.texts("SELECT possible_gap FROM outbox_status").get(0))
        .contains("was dropped");
  }

  private String retire(int exitCode, String options) throws Exception {
    String command = Readme.commands("slot-recovery.md", "## Retiring a slot").get(0);
    return shell(options).run(exitCode, List.of("bash", "-ec", command));
  }

  private Shell shell(String options) {
    return new Shell(database.server(), database.name()).with("PGOPTIONS", options);
  }
}
