package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** outbox_adopt in the database alone. The outbox has no slot, so forwarded events stay in it. */
@Tag("extended")
class AdoptionIT {

  private static final String NUMBERED =
      """
      CREATE TABLE app.outbox (id bigserial PRIMARY KEY, aggregate_id uuid NOT NULL DEFAULT gen_random_uuid(),
        event_type text NOT NULL DEFAULT 'Placed', payload json, created_at timestamp DEFAULT now(), published_at timestamptz)\
      """;
  private static final String ADOPT =
      "CALL outbox_adopt('app.outbox', aggregate_type => 'order'%s)";
  private static final String DEBEZIUM =
      """
      CREATE TABLE app.outboxevent (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregatetype varchar(255) DEFAULT 'Order',
        aggregateid varchar(255) DEFAULT '1', type varchar(255) DEFAULT 'Placed', payload jsonb, tracingspancontext varchar(256))\
      """;

  private TestDatabase database;

  private void install(int major, String... statements) throws SQLException {
    database = TestDatabase.withOutbox(major);
    SchemaScripts.ROLES.apply(database.admin());
    database.run("CREATE SCHEMA app");
    database.run(statements);
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  private static String insert(Object payload) {
    return "INSERT INTO app.outbox (payload) VALUES ('%s')".formatted(payload);
  }

  private List<String> forwarded() throws SQLException {
    return database.texts("SELECT payload FROM public.outbox ORDER BY position");
  }

  private String problem() throws SQLException {
    return database.texts("SELECT problem FROM outbox_status").get(0);
  }

  @ParameterizedTest
  @PostgresVersions
  void should_forward_the_backlog_and_new_rows_but_no_history(int major) throws SQLException {
    install(
        major,
        NUMBERED,
        "INSERT INTO app.outbox (payload, published_at) SELECT to_json(n), CASE WHEN n <= 2 THEN now() END FROM generate_series(1, 600) AS n",
        "UPDATE app.outbox SET event_type = 'MovedToTheEnd' WHERE id = 3");
    List<String> file = database.texts("SELECT pg_relation_filenode('app.outbox')");

    database.run(ADOPT.formatted(""), ADOPT.formatted(""), insert(601));
    try (Connection writer = database.connectAs("outbox_writer")) {
      Sql.run(writer, "SELECT app.outbox_write('order', 'x', 'Placed', '602')");
    }

    assertThat(forwarded())
        .isEqualTo(database.texts("SELECT generate_series(3, 602)"))
        .isEqualTo(
            database.texts("SELECT headers ->> '__outbox.id' FROM outbox ORDER BY position"));
    assertThat(database.texts("SELECT pg_relation_filenode('app.outbox')")).isEqualTo(file);
    database.run("UPDATE app.outbox SET published_at = now() - interval '2 days' WHERE id <= 5");
    database.run(
        "UPDATE app.outbox SET published_at = NULL, created_at = '2000-01-01' WHERE id = 6");
    try (Connection housekeeper = database.connectAs("outbox_housekeeper")) {
      assertThat(Sql.texts(housekeeper, "SELECT outbox_cleanup('1 day', 3, 'app.outbox')"))
          .containsExactly("3");
      assertThat(Sql.texts(housekeeper, "SELECT outbox_cleanup('0', outbox => 'app.outbox')"))
          .containsExactly("597");
    }
    assertThat(database.texts("SELECT id FROM app.outbox")).containsExactly("6");
  }

  @Test
  void should_map_odd_names_and_headers_for_roles_without_further_privileges() throws SQLException {
    install(
        19,
        "DO $$ BEGIN CREATE ROLE adopter IN ROLE outbox_owner; CREATE ROLE old_writer; EXCEPTION WHEN duplicate_object THEN END $$",
        "ALTER SCHEMA app OWNER TO adopter",
        """
        CREATE TABLE app."it's %s" ("Key" text NOT NULL, "a""b" int, "$body$" text, "Headers" text, "tenant:id" int, region text,
          processed boolean NOT NULL DEFAULT false) PARTITION BY HASH ("Key")\
        """,
        "ALTER TABLE app.\"it's %s\" OWNER TO adopter",
        "GRANT USAGE ON SCHEMA app TO old_writer");
    try (Connection adopter = database.connectAs("adopter")) {
      Sql.run(
          adopter,
          """
          CALL outbox_adopt('app."it''s %s"', aggregate_type => 'order', event_type => 'It''s %L',
            columns => '{"id": "Key", "aggregate_id": "a\\"b", "payload": "$body$"}', header_columns => '{tenant:id, region:zone}')\
          """,
          "CREATE TABLE app.part PARTITION OF app.\"it's %s\" FOR VALUES WITH (MODULUS 1, REMAINDER 0)",
          "GRANT INSERT ON app.part TO old_writer");
    }

    try (Connection writer = database.connectAs("old_writer")) {
      Sql.run(
          writer, "INSERT INTO app.part VALUES ('k', 7, '1', '{\"id\": 1, \"v\": 2}', 3, 'eu')");
      assertThatThrownBy(() -> Sql.run(writer, "INSERT INTO app.part VALUES ('l', 7, 'text')"))
          .hasMessageContaining("json");
    }

    assertThat(database.texts("SELECT aggregate_id, event_type, headers FROM outbox"))
        .containsExactly(
            "7|It's %L|{\"v\": 2, \"zone\": \"eu\", \"tenant:id\": 3, \"__outbox.id\": \"k\"}");
    assertThat(database.texts("SELECT \"Key\", processed FROM app.part")).containsExactly("k|t");
  }

  @Test
  void should_give_the_reason_and_change_nothing() throws SQLException {
    install(
        19,
        NUMBERED,
        DEBEZIUM,
        "CREATE VIEW app.a_view AS TABLE app.outbox",
        "CREATE TABLE app.binary_key (LIKE app.outboxevent)",
        "ALTER TABLE app.binary_key ALTER aggregateid DROP DEFAULT, ALTER aggregateid TYPE bytea USING NULL",
        insert(1),
        "INSERT INTO app.outboxevent (aggregatetype, payload) VALUES ('has space', '1')");

    assertRefused("CALL outbox_adopt('app.a_view')", "not a plain or partitioned table");
    assertRefused("CALL outbox_adopt('public.outbox')", "already a standard outbox");
    assertRefused("CALL outbox_adopt('app.outbox')", "no column for aggregate_type");
    assertRefused("CALL outbox_adopt('app.outbox', 'my order')", "one of the constants");
    assertRefused("CALL outbox_adopt('app.binary_key')", "has type bytea");
    assertRefused(
        ADOPT.formatted(", columns => '{\"key\": \"id\"}'"), "keys of columns must be among");
    assertRefused(ADOPT.formatted(", columns => '[\"id\"]'"), "must be a JSON object");
    assertRefused(ADOPT.formatted(", header_columns => '{tenant}'"), "no column \"tenant\"");
    assertRefused(ADOPT.formatted(", header_columns => '{id}'"), "\"id\" is reserved");
    assertRefused(ADOPT.formatted(""), "could be history or a backlog");
    assertRefused(ADOPT.formatted(", slot_name => 'gone'"), "\"gone\" does not exist");
    assertRefused(
        "CALL outbox_adopt('app.outboxevent', send_unpublished => false)",
        "violates the rule outbox_aggregate_type_topic_characters");
    database.run("BEGIN");
    assertThatThrownBy(() -> database.run(ADOPT.formatted(", send_unpublished => true")))
        .hasMessageContaining("outside_a_transaction_block");
    database.run("ROLLBACK", "INSERT INTO app.outbox (payload) VALUES (NULL)");
    assertRefused(
        ADOPT.formatted(", send_unpublished => true, sample_rows => 0"), "ID '2' has no payload");
    database.run(
        "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')");
    assertRefused(ADOPT.formatted(""), "a replication slot (debezium) may hold events");
  }

  private void assertRefused(String call, String reason) throws SQLException {
    assertThatThrownBy(() -> database.run(call))
        .hasMessageContainingAll(reason, "Nothing was changed", "Hint:");
    assertThat(
            database.texts(
                """
                SELECT tgname FROM pg_trigger WHERE tgname !~ '^outbox_(replay|order|keep)' UNION ALL SELECT state FROM outbox_adoptions
                UNION ALL SELECT 'queued' FROM outbox_adoption_queue UNION ALL SELECT 'written' FROM outbox
                UNION ALL SELECT 'marked' FROM app.outbox WHERE published_at IS NOT NULL\
                """))
        .isEmpty();
  }

  @Test
  void should_not_block_writers_behind_a_long_transaction_and_resume_in_order() throws Exception {
    install(19, NUMBERED, insert(1));
    String impatient =
        ADOPT.formatted(", send_unpublished => true, max_pause => '50ms', timeout => '0'");
    try (Connection open = database.connect();
        Connection backlogLock = database.connect();
        Connection adopter = database.connect()) {
      Sql.run(open, "BEGIN", insert(2));
      assertThatThrownBy(() -> Sql.run(adopter, impatient))
          .hasMessageContainingAll("kept it locked", "Nothing was changed");
      Sql.run(open, "COMMIT");

      // Holds the adoption between its two locks.
      Sql.run(backlogLock, "BEGIN", "SELECT FROM app.outbox WHERE id = 1 FOR UPDATE");
      CompletableFuture<?> adoption =
          Background.run(() ->
              assertThatThrownBy(() -> Sql.run(adopter, impatient))
                  .hasMessageContaining("New events are queued"));
      Background.awaitLockWait(database, "CALL");
      database.run(insert(3));
      Sql.run(open, "BEGIN", insert(4));
      Sql.run(backlogLock, "COMMIT");
      adoption.get();
      Sql.run(open, "COMMIT");
    }
    database.run(insert(5));
    assertThat(problem()).contains("adoption has not finished");
    assertThatThrownBy(() -> database.run("SELECT outbox_cleanup('0', outbox => 'app.outbox')"))
        .hasMessageContaining("not being forwarded");

    database.run("CALL outbox_adopt('app.outbox')", insert(6));

    assertThat(forwarded()).containsExactly("1", "2", "3", "4", "5", "6");
  }

  @ParameterizedTest
  @PostgresVersions
  void should_take_over_a_slot_with_its_undelivered_events(int major) throws SQLException {
    String write =
        "INSERT INTO app.outboxevent (payload, tracingspancontext) VALUES ('%d', %s); DELETE FROM app.outboxevent";
    install(
        major,
        DEBEZIUM,
        "CREATE PUBLICATION dbz_publication FOR TABLE app.outboxevent",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')",
        write.formatted(1, "NULL"),
        "SELECT pg_replication_slot_advance('debezium', pg_current_wal_lsn())",
        write.formatted(2, "E'#Sat Dec 26\\r\\ntraceparent=00-ab\\r\\ntracestate=a\\\\=b\\r\\n'"));
    String check =
        "SELECT detail FROM outbox_cdc_check('debezium', 'dbz_publication') WHERE kind = 'slot.name'";
    assertThat(database.texts(check)).singleElement().asString().contains("outbox_adopt");

    database.run(
        "CALL outbox_adopt('app.outboxevent', slot_name => 'debezium')",
        write.formatted(3, "NULL"));
    SchemaScripts.ADMIN.apply(database.admin());

    assertThat(database.texts(check)).isEmpty();
    assertThat(database.texts("SELECT slot_name, problem FROM outbox_status"))
        .containsExactly("debezium|null");
    assertThat(
            database.texts(
                """
                SELECT column_texts ->> 'payload', column_texts ->> 'headers'
                FROM outbox_read_slot('debezium', 'dbz_publication', NULL, current_user, ARRAY['outbox'::regclass::oid])\
                """))
        .containsExactly("2|{\"tracestate\": \"a=b\", \"traceparent\": \"00-ab\"}", "3|{}");
  }

  @Test
  void should_keep_events_for_polling_although_the_writer_deletes_them() throws SQLException {
    install(19, NUMBERED, "SELECT outbox_set_relay('polling')", ADOPT.formatted(""));

    database.run(insert(1) + "; DELETE FROM app.outbox");

    assertThat(database.texts("SELECT payload FROM outbox WHERE published_at IS NULL"))
        .containsExactly("1");
  }

  @Test
  void should_report_a_disabled_trigger_and_recover_the_rows_that_it_missed() throws SQLException {
    install(19, NUMBERED, ADOPT.formatted(""), insert(1));
    database.run("ALTER TABLE app.outbox DISABLE TRIGGER USER", insert(2));
    assertThat(problem()).contains("trigger is missing or disabled");

    database.run("CALL outbox_adopt('app.outbox')", insert(3));

    assertThat(forwarded()).containsExactly("1", "2", "3");
  }

  @Test
  void should_change_the_mapping_in_a_transaction_and_end_without_a_trace() throws SQLException {
    install(19, NUMBERED, ADOPT.formatted(""));

    database.run(
        "BEGIN",
        "ALTER TABLE app.outbox RENAME event_type TO kind",
        "CALL outbox_adopt('app.outbox', columns => '{\"event_type\": \"kind\"}')",
        "COMMIT",
        insert(1),
        "SELECT outbox_end_adoption('app.outbox')",
        insert(2));

    assertThat(forwarded()).containsExactly("1");
    assertThat(database.texts("SELECT id FROM app.outbox WHERE published_at IS NULL"))
        .containsExactly("2");
    assertThat(
            database.texts(
                "SELECT proname FROM pg_proc WHERE pronamespace = 'app'::regnamespace OR proname LIKE 'outbox\\_forward%'"))
        .isEmpty();
  }

  @Test
  void should_refuse_the_admin_files_on_the_applications_own_table() throws SQLException {
    install(19, NUMBERED, "SET search_path = app, public");

    for (SchemaScripts.Script script : SchemaScripts.ADMIN.scripts().subList(0, 2)) {
      assertThatThrownBy(() -> database.run(script.text()))
          .hasMessageContaining("app.outbox was not created by the outbox migrations");
    }
  }
}
