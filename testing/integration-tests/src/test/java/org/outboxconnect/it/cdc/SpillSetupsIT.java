package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.PGConnection;

/** Whatever a slot carries arrives through a spill as it does when it is streamed. */
@Tag("extended")
class SpillSetupsIT {

  @Nested
  class With_one_slot {

    /** Written by {@link #writeEveryKind}. */
    private static final int KINDS = 14;

    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    private final Parking parking = new Parking(PIPELINE);

    @BeforeAll
    static void createTables() throws SQLException {
      PIPELINE.run(
          "SELECT outbox_create('sales', 'second'), outbox_create_partitioned('sales', 'daily', 1)",
          "CREATE TABLE legacy (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregate_type text, aggregate_id text, event_type text, payload jsonb)");
      for (String table : List.of("outbox", "second", "daily")) {
        try (Connection owner = PIPELINE.superuser();
            Statement statement = owner.createStatement()) {
          statement.execute(
              "ALTER TABLE %s ADD tenant text DEFAULT 'grün', ADD due timestamptz DEFAULT '2025-01-01 12:00:00.5+02'"
                  .formatted(table));
          statement.execute("SET outbox.table_name = " + table);
          SchemaScripts.ADMIN.apply(owner);
        }
      }
      // Without the column lists, which lack the added columns.
      PIPELINE.run("ALTER PUBLICATION outbox SET TABLE outbox, second, daily, outbox_heartbeat");
      PIPELINE.create(connector("debezium"));
      PIPELINE.awaitStatus("messages AND problem IS NULL");
      PIPELINE.run("CALL outbox_adopt('legacy')", "SELECT outbox_mark_published()");
    }

    private static ConnectorFile connector(String reader) {
      return new Parking(PIPELINE)
          .connector("outbox-cdc-wal-message.json")
          .with("reader", reader)
          .with("transforms.outbox.table.fields.additional.placement", "tenant:header,due:header")
          .with("transforms.outbox.table.field.additional.missing", "ignore");
    }

    @Test
    void should_deliver_what_streaming_would_when_any_kind_of_event_is_spilled() throws Exception {
      spillEveryKind("debezium");
    }

    @Test
    @Tag("soak")
    void should_deliver_what_the_direct_reader_would_when_any_kind_of_event_is_spilled()
        throws Exception {
      spillEveryKind("direct");
    }

    private void spillEveryKind(String reader) throws Exception {
      for (String topic : List.of("-kinds", "-invalid", "-fallback")) {
        PIPELINE.stack().broker().createTopic(reader + topic + ".events", 1);
      }
      assertThat(PIPELINE.reconfigure(connector(reader)).running()).isTrue();
      writeEveryKind(reader + "-kinds");
      awaitAllMarked();
      parking.awaitConfirmation();
      PIPELINE.stopConnector();

      writeEveryKind(reader + "-kinds");
      String written = PIPELINE.texts("SELECT clock_timestamp()").get(0);
      UUID invalid = writeInvalidEvents(reader + "-invalid");
      writeAroundFallbackRow(reader + "-fallback", 1);
      PIPELINE.run("SELECT outbox_mark_published()");
      assertThat(SpillCommand.spill(PIPELINE)).isGreaterThanOrEqualTo(KINDS + 7);
      writeAroundFallbackRow(reader + "-fallback", 4);
      requireWaiting(reader + "-kinds", written);
      PIPELINE.rest().resume(CONNECTOR);

      requireSameAsStreamed(reader + "-kinds");
      try (TopicReader topic = PIPELINE.reader(reader + "-fallback.events")) {
        Parking.requireInOrder(topic, Parking.numbers(1, 6));
      }
      requireParked(reader + "-invalid", invalid);
      awaitAllMarked();
      assertThat(PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status")).containsOnly("");
    }

    private static void writeEveryKind(String type) throws Exception {
      for (String mode : List.of("write", "append", "emit")) {
        PIPELINE.run(
            "SELECT outbox_%1$s('%2$s', '%1$s', 'Made', '{\"t\": \"ä€😀\"}', '{\"größe\": \"1\"}')"
                .formatted(mode, type),
            "SELECT outbox_%1$s_bytes('%2$s', '%1$s', 'Made', '\\x00ff80c3'::bytea)"
                .formatted(mode, type));
      }
      PIPELINE.run(
          "SELECT outbox_write_tombstone('%s', 'tombstone', 'Gone')".formatted(type),
          "SELECT outbox_write('%s', 'toasted', 'Made', jsonb_agg(md5(n::text))) FROM generate_series(1, 5000) AS n"
              .formatted(type),
          "SELECT second_write('%s', 'second', 'Made', '1')".formatted(type),
          "SELECT daily_append('%s', 'partition', 'Made', '2')".formatted(type),
          "INSERT INTO legacy VALUES (DEFAULT, '%s', 'adopted', 'Made', '3')".formatted(type));
      copyRowsThatShareAnLsn(type);
    }

    private static void copyRowsThatShareAnLsn(String type) throws Exception {
      StringBuilder rows = new StringBuilder();
      for (int n = 1; n <= 3; n++) {
        rows.append("%s\t%s\tcopied\tMade\t%d\tblue\n".formatted(UUID.randomUUID(), type, n));
      }
      try (Connection owner = PIPELINE.superuser()) {
        owner
            .unwrap(PGConnection.class)
            .getCopyAPI()
            .copyIn(
                "COPY outbox (id, aggregate_type, aggregate_id, event_type, payload, tenant) FROM STDIN",
                new StringReader(rows.toString()));
      }
    }

    private UUID writeInvalidEvents(String type) throws SQLException {
      parking.write("outbox_write", type, "a", 1, 10);
      UUID invalid = parking.write("outbox_write", type, "a", 2, Parking.INVALID_BYTES);
      parking.write("outbox_write", type, "a", 3, 10);
      PIPELINE.run("SELECT pg_logical_emit_message(true, 'outbox.sales.outbox', 'bad')");
      parking.write("outbox_write", type, "b", 4, 10);
      return invalid;
    }

    private void writeAroundFallbackRow(String type, int first) throws SQLException {
      parking.write("outbox_write", type, "a", first, 10);
      PIPELINE.run("SELECT outbox_set_relay('switching')");
      UUID fallback = parking.write("outbox_write", type, "a", first + 1, 10);
      PIPELINE.run("SELECT outbox_set_relay('cdc')");
      parking.write("outbox_write", type, "a", first + 2, 10);
      assertThat(PIPELINE.texts("SELECT id FROM outbox_fallback")).contains(fallback.toString());
    }

    /** The slot has passed these events, and nobody takes that for their delivery. */
    private void requireWaiting(String type, String written) throws SQLException {
      PIPELINE.run("SELECT outbox_mark_published()", "SELECT outbox_mark_published()");
      assertThat(
              PIPELINE.texts(
                  "SELECT aggregate_id FROM outbox WHERE published_at IS NULL AND aggregate_type = '%s'"
                      .formatted(type)))
          .containsExactlyInAnyOrder("append", "append", "copied", "copied", "copied");
      assertThat(
              PIPELINE.texts(
                  "SELECT max_event_age >= now() - '%1$s' AND relay_delay >= now() - '%1$s' FROM outbox_status"
                      .formatted(written)))
          .containsOnly("t");
    }

    private void requireSameAsStreamed(String type) throws SQLException {
      SpillCommand.awaitDrained(PIPELINE);
      parking.write("outbox_write", type, "last", 0, 0);
      try (TopicReader topic = PIPELINE.reader(type + ".events")) {
        List<String> records =
            topic.awaitKey("last").stream()
                .map(record -> TopicReader.key(record) + TopicReader.content(record))
                .toList();
        assertThat(records).hasSize(2 * KINDS + 1);
        assertThat(records.subList(KINDS, 2 * KINDS)).isEqualTo(records.subList(0, KINDS));
        assertThat(records.get(2 * KINDS - 1)).contains("tenant=blue", "due=2025-01-01T10:00:00.5");
      }
    }

    private void requireParked(String type, UUID invalid) throws SQLException {
      try (TopicReader topic = PIPELINE.reader(type + ".events")) {
        assertThat(TopicFaults.numbers(topic, 4)).containsExactly(1, 4);
        parking.awaitHeld(3);
        parking.correctAndRelease(invalid, 2);
        assertThat(TopicFaults.numbers(topic, 3)).containsExactly(1, 4, 2, 3);
      }
      parking.await(
          "(SELECT array_agg(state || column_texts[array_position(column_names, 'content')]) FROM outbox_held)::text[] = ARRAY['parked\\x626164']");
      PIPELINE.run("SELECT outbox_discard(array_agg(event_id)) FROM outbox_held");
      parking.awaitHeld(0);
    }

    private void awaitAllMarked() {
      Wait.require(
          "all rows to be marked",
          GENEROUS,
          () -> {
            PIPELINE.watch("SELECT outbox_mark_published()");
            return parking.holds("NOT EXISTS (SELECT FROM outbox WHERE published_at IS NULL)");
          });
    }
  }

  @Nested
  @RequiredTool("psql")
  class With_shards {

    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @Test
    void should_spill_and_deliver_each_event_in_its_own_shard() throws Exception {
      Parking parking = new Parking(PIPELINE);
      ShardSet shards = new ShardSet(PIPELINE, 2);
      shards.replaceTheOnlyRelay();
      PIPELINE.stack().broker().createTopic("Sharded.events", 1);
      shards.createConnectors();
      parking.await("(SELECT count(*) FROM pg_replication_slots WHERE active) = 2");
      shards.stopConnectors();
      for (int n = 1; n <= 16; n++) {
        parking.write("outbox_write", "Sharded", "a" + n % 8, n, 10);
      }

      JsonNode result = SpillCommand.run(PIPELINE, 0, "");

      assertThat(result.path("slots").findValuesAsText("slot")).isEqualTo(shards.names());
      assertThat(result.path("slots").findValuesAsText("events")).doesNotContain("0");
      assertThat(SpillCommand.events(result)).isEqualTo(16);
      for (int n = 17; n <= 24; n++) {
        parking.write("outbox_write", "Sharded", "a" + n % 8, n, 10);
      }
      shards.names().forEach(PIPELINE.rest()::resume);
      try (TopicReader topic = PIPELINE.reader("Sharded.events")) {
        Parking.requireInOrder(topic, Parking.numbers(1, 24));
        parking.awaitHeld(0);
        assertThat(topic.end()).isEqualTo(24);
      }
    }
  }
}
