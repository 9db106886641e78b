package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaScripts;

/** Which changes become events. */
@Tag("extended")
class CapturedEventsIT {

  private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_relay_outboxes_that_are_added_while_it_runs() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.await(0);
      database.run(
          "CREATE SCHEMA my_schema; CREATE SCHEMA tenant_a; CREATE SCHEMA \"tenant b\"",
          "SELECT outbox_create('my_schema', 'my_table'), outbox_create('tenant_a', 'outbox')");
      try (Connection tenant = database.connect()) {
        CdcDatabase.run(tenant, "SET search_path = \"tenant b\"");
        SchemaScripts.OUTBOX.apply(tenant);
      }
      int written = 0;
      for (String table : List.of("my_schema.my_table", "tenant_a.outbox", "\"tenant b\".outbox")) {
        database.write(table + "_write", written + 1, written + 5); // not yet published
        database.install("SET outbox.table_name = '%s'".formatted(table));
        database.write(table + "_write", written + 6, written + 15);
        written += 15;
      }

      // Each outbox keeps its order, but the tables are read one after the other.
      assertThat(task.await(45).stream().sorted(Comparator.comparingInt(n -> (n - 1) / 15)))
          .isEqualTo(range(1, 45));
      task.pollUntil(() -> !database.has("SELECT 1 FROM outbox_status WHERE relay <> 'cdc'"));
      assertThat(database.texts("SELECT concat(relay, problem) FROM outbox_status"))
          .containsExactly("cdc", "cdc", "cdc");
    }
  }

  @Test
  void should_relay_the_backlog_of_a_renamed_outbox_beside_a_dropped_one() throws Exception {
    database.run("SELECT outbox_create('public', 'dropped'), outbox_create('public', 'renamed')");
    database.install("SET outbox.table_name = dropped");
    database.install("SET outbox.table_name = renamed");
    database.write("renamed_write", 1, 2);
    database.run("DROP TABLE dropped", "ALTER TABLE renamed RENAME TO moved");

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(2)).containsExactly(1, 2);
      task.pollUntil(() -> !database.has("SELECT 1 FROM moved"));
    }
  }

  @Test
  void should_relay_an_outbox_that_takes_the_name_of_an_unrelated_table() throws Exception {
    database.run("CREATE TABLE unrelated ()", "SELECT outbox_create('public', 'second')");
    database.install("SET outbox.table_name = second");

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.write("outbox_write", 1, 1);
      task.pollUntil(() -> task.payloads.contains(1));

      database.run("DROP TABLE unrelated", "ALTER TABLE second RENAME TO unrelated");
      database.run("INSERT INTO unrelated VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '2')");
      database.write("outbox_write", 3, 3);

      assertThat(task.await(3)).containsExactlyInAnyOrder(1, 2, 3);
    }
  }

  @Test
  void should_relay_only_outboxes_from_a_publication_of_all_tables() throws Exception {
    String columns =
        "(id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, position serial)";
    String row = " VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '%d')";
    database.dropSlots();
    database.run(
        "CREATE TABLE adopted " + columns,
        "CREATE TABLE events (\"Name\" text, \"name\" text)",
        "CREATE PUBLICATION everything FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('previous', 'pgoutput')",
        "INSERT INTO adopted" + row.formatted(1),
        "CALL outbox_adopt('adopted', slot_name => 'previous')");

    try (DrivenCdcTask task =
        new DrivenCdcTask(
            database.settings("slot.name", "previous", "publication.name", "everything"))) {
      task.await(1);
      database.run(
          "CREATE TABLE archive " + columns.replace(", position serial", ""),
          "INSERT INTO archive" + row.formatted(1),
          "INSERT INTO adopted" + row.formatted(2));
      assertThat(task.await(2)).containsExactly(1, 2);

      database.run(
          "DROP TABLE events",
          "SELECT outbox_create('public', 'events', 'previous', 'everything')");
      grant("events");
      database.write("events_write", 3, 3);
      assertThat(task.await(3)).endsWith(3);
    }
  }

  @Test
  void should_not_publish_a_copy_of_an_outbox_unless_it_becomes_an_outbox() throws Exception {
    publishAllTables();
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.write("outbox_append", 1, 3);
      task.await(3);
      database.run(
          "CREATE TABLE outbox_backup AS SELECT * FROM outbox",
          "CREATE TABLE archive (LIKE outbox INCLUDING ALL)",
          "INSERT INTO archive OVERRIDING SYSTEM VALUE SELECT * FROM outbox");
      database.write("outbox_write", 4, 4);
      assertThat(task.await(4)).isEqualTo(range(1, 4));

      database.run("TRUNCATE archive", "SELECT outbox_create('public', 'archive')");
      grant("archive");
      database.write("archive_append", 5, 5);
      assertThat(task.await(5)).isEqualTo(range(1, 5));
    }
  }

  @Test
  void should_not_publish_a_copy_of_an_outbox_that_the_publication_has_since_excluded()
      throws Exception {
    assumeTrue(database.has("SELECT 1 FROM pg_attribute WHERE attname = 'prexcept'"));
    publishAllTables();
    try (DrivenCdcTask registers = new DrivenCdcTask(database.settings())) {
      registers.await(0);
    }
    database.write("outbox_append", 1, 3);
    database.run(
        "CREATE TABLE archive (LIKE outbox INCLUDING ALL)",
        "INSERT INTO archive OVERRIDING SYSTEM VALUE SELECT * FROM outbox",
        "ALTER PUBLICATION outbox SET ALL TABLES EXCEPT (TABLE archive)");
    database.write("outbox_write", 4, 4);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(4)).isEqualTo(range(1, 4));
    }
  }

  @Test
  void should_keep_the_order_of_events_that_were_written_while_their_outbox_was_excluded()
      throws Exception {
    assumeTrue(database.has("SELECT 1 FROM pg_attribute WHERE attname = 'prexcept'"));
    publishAllTables();
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.await(0);
    }
    String ofOneAggregate =
        "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(n)) FROM generate_series(%d, %d) AS n";
    database.run(
        "ALTER PUBLICATION outbox SET ALL TABLES EXCEPT (TABLE outbox)",
        ofOneAggregate.formatted(1, 2),
        "ALTER PUBLICATION outbox SET ALL TABLES",
        ofOneAggregate.formatted(3, 4));
    assertThat(
            database.texts(
                "SELECT count(*) FROM pg_logical_slot_peek_binary_changes('outbox', NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')"
                    + " WHERE get_byte(data, 0) = ascii('I') AND position('Placed' IN data) > 0"))
        .as("the events that the slot has")
        .containsExactly("2");

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(4)).isEqualTo(range(1, 4));
    }
  }

  @Test
  void should_relay_renamed_and_replaced_outboxes_from_a_publication_of_all_tables()
      throws Exception {
    database.run(
        "SELECT outbox_create('public', 'replaced'), outbox_create_partitioned('public', 'daily', 1)");
    grant("replaced");
    grant("daily");
    publishAllTables();
    try (DrivenCdcTask registers = new DrivenCdcTask(database.settings())) {
      registers.await(0);
    }
    database.write("replaced_write", 1, 1);
    database.run(
        "ALTER TABLE replaced RENAME TO moved",
        "INSERT INTO moved VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '2')",
        "ALTER TABLE moved RENAME TO moved_again",
        "INSERT INTO moved_again VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '3')",
        "CREATE TABLE replaced (LIKE moved_again INCLUDING ALL)");
    database.run("INSERT INTO replaced VALUES (gen_random_uuid(), 'order', 'a', 'Placed', '4')");
    database.write("daily_append", 5, 5);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(4)).containsExactlyInAnyOrder(1, 2, 3, 5).containsSubsequence(1, 2, 3);
    }
  }

  private void publishAllTables() throws SQLException {
    database.dropSlots();
    database.run(
        "DELETE FROM outbox_slots",
        "DROP PUBLICATION outbox",
        "CREATE PUBLICATION outbox FOR ALL TABLES WITH (publish = 'insert')",
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
  }

  /** Lets the connector read and settle an outbox's rows. */
  private void grant(String outbox) throws SQLException {
    try (Connection admin = database.connect()) {
      CdcDatabase.run(admin, "SET outbox.table_name = " + outbox);
      SchemaScripts.ROLES.apply(admin);
    }
  }

  @Test
  void should_ignore_tables_that_debezium_cannot_load_until_an_outbox_takes_their_name()
      throws Exception {
    database.run(
        """
        CREATE TABLE events ("Name" text, "name" text);
        CREATE TABLE "a,b ""(\\ä😀" ("Name" text, "name" text);
        CREATE TABLE "OUTBOX" ();
        """);
    database.write("outbox_write", 1, 1);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(1)).containsExactly(1);
      database.requireLiveStream(task);
      database.run("DROP TABLE events", "SELECT outbox_create('public', 'events')");
      database.install("SET outbox.table_name = events");
      database.write("events_write", 2, 2);
      database.write("outbox_write", 3, 3);

      assertThat(task.await(3)).containsExactlyInAnyOrder(1, 2, 3);
      database.awaitStreamed(task, "SELECT events_write('order', 'a', 'Placed', '4')");
    }
  }

  @Test
  void should_advance_an_idle_slot_without_messages_and_ignore_other_tables() throws Exception {
    database.run(
        "CREATE TABLE orders (id integer)",
        "ALTER PUBLICATION outbox ADD TABLE orders",
        "SELECT pg_create_logical_replication_slot('neighbour', 'pgoutput')");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.run("INSERT INTO orders VALUES (1)");
      database.write("outbox_write", 1, 10);
      String end = database.texts("SELECT pg_current_wal_insert_lsn()").get(0);

      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '%s'"
                  .formatted(end)));
      assertThat(task.await(10)).isEqualTo(range(1, 10));
      task.pollUntil(() -> !database.has("SELECT 1 FROM outbox"));
      assertThat(
              database.texts(
                  "SELECT DISTINCT chr(get_byte(data, 0)) FROM pg_logical_slot_peek_binary_changes('neighbour',"
                      + " NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox', 'messages', 'true')"))
          .contains("I")
          .doesNotContain("M");
    }
  }

  @Test
  void should_start_with_the_message_settings_of_an_earlier_release_and_relay_no_message()
      throws Exception {
    database.run(
        "SELECT pg_logical_emit_message(true, 'outbox.public.outbox', '{\"id\":\"' || gen_random_uuid()"
            + " || '\",\"aggregate_type\":\"order\",\"aggregate_id\":\"1\",\"event_type\":\"Placed\",\"headers\":{},\"payload\":101}')",
        "SELECT pg_logical_emit_message(true, 'outbox.junk', 'x')");
    database.write("outbox_write", 1, 1);
    Map<String, String> settings =
        database.settings(
            "message.prefix.include.list", "outbox\\..*",
            "probes.enabled", "false");

    assertThat(CdcValidationIT.errors(settings)).isEmpty();
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      assertThat(task.await(1)).containsExactly(1);
    }
  }

  @Test
  void should_take_over_an_outbox_that_was_never_given_its_slot() throws Exception {
    database.dropSlots();
    database.run("DELETE FROM outbox_slots");
    database.install("SET outbox.slot_name = shop");
    database.write("outbox_write", 1, 2);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("slot.name", "shop"))) {
      database.write("outbox_write", 3, 3);

      assertThat(task.await(3)).containsExactly(1, 2, 3);
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.status("slot_name")).isEqualTo("shop");
    }
  }
}
