package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts.Script;

@Tag("extended")
class BinaryPayloadsIT {

  private static final String BYTES = "SELECT outbox_%s_bytes('order', '1', 'Placed', %s)";
  private static final String ONE_BYTE = BYTES.formatted("append", "'\\x00'");
  private static final String CDC = "SELECT outbox_cdc_register('%1$s', '%1$s', %2$s)";
  private static final String STORED = "SELECT payload, headers FROM outbox ORDER BY position";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  private void assertRejected(String sql, String message) {
    assertThatThrownBy(() -> database.run(sql)).hasMessageContaining(message);
  }

  private void assertBinaryRejected() {
    for (String mode : List.of("write", "append")) {
      assertRejected(BYTES.formatted(mode, "'\\x00'"), "does not accept binary");
      assertRejected(
          "SELECT outbox_%s_tombstone('order', '1', 'Deleted')".formatted(mode),
          "does not accept binary");
    }
  }

  @ParameterizedTest
  @PostgresVersions
  void should_store_bytes_and_tombstones_in_the_standard_columns(int major) throws SQLException {
    database = TestDatabase.withOutbox(major);
    database.run(
        "SELECT outbox_allow_binary()",
        BYTES.formatted("write", "'\\x00ff'"),
        BYTES.formatted("write", "'', '{\"content-type\": \"a/b\", \"x\": null}'"),
        BYTES.formatted("append", "'a', NULL, content_type => 'c/d'"),
        "SELECT outbox_write_tombstone('order', '1', 'Deleted')");

    String marker = "\"__connect.outbox.payload\": ";
    assertThat(database.texts(STORED))
        .containsExactly(
            "\"AP8=\"|{\"content-type\": \"application/octet-stream\", " + marker + "\"bytes\"}",
            "\"\"|{\"x\": null, \"content-type\": \"a/b\", " + marker + "\"bytes\"}",
            "\"YQ==\"|{\"content-type\": \"c/d\", " + marker + "\"bytes\"}",
            "null|{" + marker + "\"tombstone\"}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "append"})
  void should_keep_the_limits_of_json_events(String mode) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    database.run(CDC.formatted("outbox", true));
    String json = "SELECT outbox_%s('order', '1', 'Placed', %s)";

    database.run(BYTES.formatted(mode, "repeat('x', 900000)::bytea"));

    assertRejected(BYTES.formatted(mode, "repeat('x', 900001)::bytea"), "outbox_payload_size");
    assertRejected(json.formatted(mode, "to_jsonb(repeat('x', 899999))"), "outbox_payload_size");
    assertRejected(BYTES.formatted(mode, "NULL"), "not-null");
    assertRejected(json.formatted(mode, "NULL::jsonb"), "not-null");
    assertRejected(BYTES.formatted(mode, "'', '{\"__connect.x\": 1}'"), "not_reserved");
    assertRejected(BYTES.formatted(mode, "'', '[]'"), "outbox_headers_object");
  }

  @Test
  void should_accept_them_only_while_every_registered_relay_carries_them() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    assertBinaryRejected();
    database.run(
        "SELECT outbox_write('order', '1', 'Placed', '1', '{\"a\": \"__connect.outbox.payload\"}')");

    database.run(CDC.formatted("outbox", true), ONE_BYTE);

    database.run("SELECT outbox_polling_register('outbox', false)");
    assertBinaryRejected();
    assertThat(database.texts("SELECT outbox_allow_binary()")).containsExactly("f");
    database.run("SELECT outbox_set_relay('cdc')", ONE_BYTE);

    database.run(CDC.formatted("outbox", false));
    assertBinaryRejected();
    database.run(CDC.formatted("outbox", true), ONE_BYTE, "SELECT outbox_set_relay('unknown')");
    assertBinaryRejected();
  }

  @Test
  void should_not_replay_them_into_a_relay_that_would_stop() throws SQLException {
    database = TestDatabase.withOutbox(19);
    database.run(
        "SELECT outbox_polling_register('outbox', true)",
        ONE_BYTE,
        "UPDATE outbox SET published_at = clock_timestamp()",
        "SELECT outbox_polling_register('outbox', false)",
        "SELECT outbox_replay_start()");

    assertRejected("SELECT outbox_replay_step()", "would stop at it");
    assertRejected("UPDATE outbox SET published_at = NULL", "would stop at it");

    database.run("SELECT outbox_polling_register('outbox', true)");
    assertThat(database.texts("SELECT outbox_replay_step()")).containsExactly("1");
  }

  @Test
  void should_migrate_without_a_rewrite_and_keep_limits_and_privileges() throws SQLException {
    database = TestDatabase.empty(19);
    List<Script> scripts = SchemaScripts.OUTBOX.scripts();
    for (Script script : scripts.subList(0, 4)) {
      database.run(script.text());
    }
    SchemaScripts.ROLES.apply(database.admin());
    database.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1), outbox_create('public', repeat('x', 56))",
        "CREATE FUNCTION outbox_write_to() RETURNS integer RETURN 7",
        "SELECT outbox_append('order', '1', 'Placed', '1')",
        "ALTER TABLE outbox DROP CONSTRAINT outbox_payload_size, ADD CONSTRAINT outbox_payload_size CHECK (octet_length(payload::text) <= 300)");
    String files =
        "SELECT relfilenode FROM pg_class WHERE relname ~ '^(outbox$|daily)' AND relkind = 'r' AND relname <> 'daily_parked' ORDER BY 1";
    List<String> before = database.texts(files);

    for (Script script : scripts.subList(4, scripts.size())) {
      database.run(script.text());
    }
    database.run("SELECT outbox_allow_binary(), outbox_allow_binary('daily')");

    assertThat(database.texts(files)).isEqualTo(before);
    assertThat(database.texts("SELECT outbox_write_to()")).containsExactly("7");
    database.run("SELECT daily_append_tombstone('order', '1', 'Deleted')");
    database.run("SELECT outbox_create_partitions('daily', 3)");
    assertRejected(BYTES.formatted("write", "repeat('x', 301)::bytea"), "outbox_payload_size");
    try (Connection writer = database.connectAs("outbox_writer");
        Connection monitor = database.connectAs("outbox_monitor")) {
      Sql.run(writer, BYTES.formatted("write", "repeat('x', 300)::bytea"));
      assertThatThrownBy(() -> Sql.run(monitor, ONE_BYTE))
          .hasMessageContaining("permission denied");
    }
  }

  @Test
  void should_adopt_a_table_with_a_bytea_payload() throws SQLException {
    database = TestDatabase.withOutbox(19);
    SchemaScripts.ROLES.apply(database.admin());
    database.run(
        "CREATE TABLE events (id uuid DEFAULT gen_random_uuid(), aggregateid text DEFAULT '1', type text DEFAULT 'Placed', payload bytea)",
        "INSERT INTO events (payload) VALUES (repeat('a', 100)::bytea)");
    String adopt =
        "CALL outbox_adopt('events', aggregate_type => 'order', send_unpublished => true)";
    assertRejected(adopt, "outbox_allow_binary");

    database.run(
        "SELECT outbox_allow_binary()", adopt, "INSERT INTO events (payload) VALUES ('\\x00ff')");

    String headers = "|{\"__connect.outbox.payload\": \"bytes\"}";
    assertThat(database.texts(STORED))
        .containsExactly("\"" + "YWFh".repeat(33) + "YQ==\"" + headers, "\"AP8=\"" + headers);
    assertRejected("INSERT INTO events (payload) VALUES (NULL)", "not-null");
  }
}
