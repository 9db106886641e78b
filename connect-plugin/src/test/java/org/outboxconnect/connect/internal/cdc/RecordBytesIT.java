package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.debezium.transforms.outbox.EventRouter;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;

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
          "bytea DEFAULT '\\x00ff'");

  @Test
  void should_give_the_bytes_of_debeziums_streamed_row_by_every_route() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run("SELECT outbox_create('public', 'renamed')");
      database.dropSlots();
      database.run(EVENT.formatted("outbox_write"));
      database.install();
      database.install("SET outbox.table_name = renamed");
      database.run(
          EVENT.formatted("outbox_write"),
          EVENT.formatted("outbox_write"),
          EVENT.formatted("renamed_write"),
          "ALTER TABLE renamed RENAME TO moved");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(5); // The renamed outbox's event comes from both the slot and the table.

        assertThat(task.events).filteredOn(RecordBytesIT::isFromTable).hasSize(2);
        assertThat(task.events.stream().map(RecordBytesIT::keyAndValue))
            .hasSize(5)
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
      for (int i = 0; i < OWN_COLUMNS.size(); i++) {
        database.run("ALTER TABLE outbox ADD own_%d %s".formatted(i, OWN_COLUMNS.get(i)));
      }
      database.dropSlots();
      database.write("outbox_write", 1, 1);
      database.run("ALTER PUBLICATION outbox SET TABLE outbox, outbox_heartbeat");
      database.install();
      database.write("outbox_write", 2, 2);

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(2);

        assertThat(task.events).filteredOn(RecordBytesIT::isFromTable).hasSize(1);
        assertThat(columns(task.events.get(0)))
            .hasSizeGreaterThan(OWN_COLUMNS.size())
            .containsExactlyElementsOf(columns(task.events.get(1)));
      }
    }
  }

  private static boolean isFromTable(SourceRecord record) {
    return record instanceof CdcEvent event && event.source() == CdcEvent.Source.TABLE;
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
