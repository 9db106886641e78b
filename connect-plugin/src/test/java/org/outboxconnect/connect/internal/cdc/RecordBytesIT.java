package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.debezium.transforms.outbox.EventRouter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A converter that writes schemas must not see which route an event took. */
@Tag("ci")
class RecordBytesIT {

  private static final String EVENT = "SELECT %s('order', 'o-1', 'Placed', '1')";

  private static final List<String> OWN_COLUMNS =
      List.of(
          "text NOT NULL DEFAULT 'a'",
          "text NOT NULL DEFAULT 'it''s'",
          "text NOT NULL DEFAULT current_setting('server_encoding')",
          "text DEFAULT current_user",
          "text DEFAULT current_database()",
          "text DEFAULT 'a' || 'b'",
          "varchar(9) DEFAULT NULL",
          "char(3) DEFAULT 'a'",
          "smallint NOT NULL DEFAULT 1",
          "integer DEFAULT -7",
          "integer DEFAULT 1 + 1",
          "bigint DEFAULT length(version())",
          "bigserial",
          "integer GENERATED ALWAYS AS IDENTITY",
          "boolean NOT NULL DEFAULT true",
          "boolean DEFAULT pg_is_in_recovery()",
          "uuid NOT NULL DEFAULT gen_random_uuid()",
          "uuid DEFAULT '0000000a-0000-0000-0000-000000000001'",
          "jsonb DEFAULT '[1]'",
          "jsonb DEFAULT jsonb_build_object('a', 1)",
          "timestamptz NOT NULL DEFAULT CURRENT_TIMESTAMP",
          "timestamptz DEFAULT '2026-03-04 05:06:07.1+02'",
          "timestamptz(3) DEFAULT '2026-03-04 05:06:07.12+02'",
          "timestamptz(1) NOT NULL DEFAULT '2026-03-04 05:06:07+02'",
          "timestamptz(0) DEFAULT '2026-03-04 05:06:07+02'",
          "timestamptz(6) DEFAULT '2026-03-04 05:06:07+02'",
          "millis DEFAULT '2026-03-04 05:06:07.12+02'",
          "varchar(9) DEFAULT 'a '",
          "word DEFAULT 'a'",
          "amount DEFAULT '7'",
          "integer GENERATED ALWAYS AS (length(event_type)) STORED",
          "bytea DEFAULT '\\x00ff'");

  @Test
  void should_give_the_bytes_of_debeziums_streamed_row_by_every_route() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run("SELECT outbox_create('public', 'renamed')");
      database.install("SET outbox.table_name = renamed");
      database.run(
          EVENT.formatted("outbox_write"),
          EVENT.formatted("renamed_write"),
          "ALTER TABLE renamed RENAME TO moved");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(2);
        assertThat(task.eventsFromTable()).isEqualTo(2);
        database.awaitStreamed(task, EVENT.formatted("outbox_write"));

        assertThat(task.events.stream().map(RecordBytesIT::keyAndValue))
            .containsOnly(
                List.of(
                    "{\"schema\":{\"type\":\"string\",\"optional\":false},\"payload\":\"o-1\"}",
                    "{\"schema\":{\"type\":\"string\",\"optional\":false,\"name\":\"io.debezium.data.Json\",\"version\":1},\"payload\":\"1\"}"));
      }
    }
  }

  /** EventRouter can take the key from any column. */
  @Test
  void should_describe_each_column_of_a_row_from_the_table_as_debezium_does() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run(
          "CREATE DOMAIN millis AS timestamptz(3)",
          "CREATE DOMAIN word AS varchar(9)",
          "CREATE DOMAIN amount AS integer");
      for (int i = 0; i < OWN_COLUMNS.size(); i++) {
        database.run("ALTER TABLE outbox ADD own_%d %s".formatted(i, OWN_COLUMNS.get(i)));
      }

      database.write("outbox_write", 1, 1);
      database.run("ALTER PUBLICATION outbox SET TABLE outbox, outbox_heartbeat");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(1);
        assertThat(task.eventsFromTable()).isOne();
        SourceRecord streamed = database.awaitStreamed(task, EVENT.formatted("outbox_write"));

        assertThat(columns(task.events.get(0)))
            .hasSizeGreaterThan(OWN_COLUMNS.size())
            .containsExactlyElementsOf(columns(streamed));
        for (int i = 0; i < OWN_COLUMNS.size(); i++) {
          if (OWN_COLUMNS.get(i).contains("DEFAULT '")) {
            assertThat(ownColumn(task.events.get(0), i))
                .as(OWN_COLUMNS.get(i))
                .isEqualTo(ownColumn(streamed, i));
          }
        }
      }
    }
  }

  /** Returns a column's value. Connect takes bytes both as an array and as a buffer. */
  private static Object ownColumn(SourceRecord event, int number) {
    Object value = row(event).get("own_" + number);
    return value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_not_show_the_smts_a_column_that_the_publication_omits(boolean isDropped)
      throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run("ALTER TABLE outbox ADD secret text DEFAULT 'hidden'");
      database.dropSlots();
      database.write("outbox_write", 1, 1);
      database.install();

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(1);
        SourceRecord streamed = database.awaitStreamed(task, EVENT.formatted("outbox_write"));
        if (isDropped) {
          database.run("ALTER PUBLICATION outbox DROP TABLE outbox");
        }
        database.write("outbox_write", 2, 2);
        task.pollUntil(() -> task.payloads.contains(2));

        assertThat(task.eventsFromTable()).isGreaterThanOrEqualTo(isDropped ? 2 : 1);
        assertThat(columns(streamed)).noneMatch(column -> column.startsWith("secret"));
        assertThat(task.events.stream().map(RecordBytesIT::columns))
            .containsOnly(columns(streamed));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple", "extendedForPrepared"})
  void should_deliver_and_settle_whatever_query_mode_the_driver_has(String mode) throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.dropSlots();
      database.write("outbox_write", 1, 1);
      database.install();

      try (DrivenCdcTask task =
          new DrivenCdcTask(database.settings("driver.preferQueryMode", mode))) {
        task.await(1);
        database.write("outbox_write", 2, 3);
        task.await(3);
        task.pollUntil(() -> database.pending().isEmpty());

        assertThat(task.events).hasSize(3);
      }
    }
  }

  private static Struct row(SourceRecord change) {
    return ((Struct) change.value()).getStruct("after");
  }

  private static List<String> keyAndValue(SourceRecord change) {
    try (EventRouter<SourceRecord> router = new EventRouter<>();
        JsonConverter json = new JsonConverter()) {
      router.configure(
          Map.of("table.field.event.key", "aggregate_id", "route.by.field", "aggregate_type"));
      json.configure(Map.of(), false);
      SourceRecord record = router.apply(change);
      return List.of(
          new String(json.fromConnectData("", record.keySchema(), record.key()), UTF_8),
          new String(json.fromConnectData("", record.valueSchema(), record.value()), UTF_8));
    }
  }

  private static List<String> columns(SourceRecord change) {
    try (JsonConverter json = new JsonConverter()) {
      json.configure(Map.of(), false);
      return change.valueSchema().field("after").schema().fields().stream()
          .map(column -> column.name() + " " + json.asJsonSchema(column.schema()))
          .toList();
    }
  }
}
