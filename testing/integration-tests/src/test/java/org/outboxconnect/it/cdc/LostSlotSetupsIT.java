package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;

import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.PGConnection;

/** Whatever a slot carries arrives from the table as it does when it is streamed. */
@Tag("extended")
class LostSlotSetupsIT {

  @Nested
  class With_one_slot {

    /** Written by {@link #writeEveryKind}. */
    private static final int KINDS = 12;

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
      PIPELINE.create(connector());
      PIPELINE.awaitStatus("relay = 'cdc' AND problem IS NULL");
      PIPELINE.run("CALL outbox_adopt('legacy')");
    }

    private static ConnectorFile connector() {
      return new Parking(PIPELINE)
          .connector("outbox-cdc.json")
          .with("transforms.outbox.table.fields.additional.placement", "tenant:header,due:header")
          .with("transforms.outbox.table.field.additional.missing", "ignore");
    }

    @Test
    void should_deliver_what_streaming_would_when_the_slot_is_lost() throws Exception {
      for (String topic : List.of("lost-kinds", "lost-invalid")) {
        PIPELINE.stack().broker().createTopic(topic + ".events", 1);
      }
      PIPELINE.awaitStreaming();
      writeEveryKind("lost-kinds");
      PIPELINE.awaitSettled();
      parking.awaitConfirmation();
      PIPELINE.stopConnector();

      writeEveryKind("lost-kinds");
      String written = PIPELINE.texts("SELECT clock_timestamp()").get(0);
      UUID invalid = writeInvalidEvents("lost-invalid");
      PIPELINE.run("SELECT pg_drop_replication_slot('outbox')");
      requireWaiting(written);
      PIPELINE.rest().resume(CONNECTOR);

      requireSameAsStreamed("lost-kinds");
      requireParked("lost-invalid", invalid);
      PIPELINE.awaitSettled();
      assertThat(PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status")).containsOnly("");
    }

    private static void writeEveryKind(String type) throws Exception {
      for (String mode : List.of("write", "append")) {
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

      parking.write("outbox_write", type, "b", 4, 10);
      return invalid;
    }

    private static void requireWaiting(String written) throws SQLException {
      assertThat(
              PIPELINE.texts(
                  "SELECT pending_rows > 0 AND max_event_age >= now() - '%s' FROM outbox_status"
                      .formatted(written)))
          .containsOnly("t");
    }

    /** The table keeps the order only within each outbox, so this compares each key's records. */
    private static void requireSameAsStreamed(String type) {
      try (TopicReader topic = PIPELINE.reader(type + ".events")) {
        List<ConsumerRecord<byte[], byte[]>> records = topic.await(2 * KINDS);
        assertThat(records).hasSize(2 * KINDS);
        Map<String, List<String>> fromTable = byKey(records.subList(KINDS, 2 * KINDS));
        assertThat(fromTable).isEqualTo(byKey(records.subList(0, KINDS)));
        assertThat(fromTable.get("copied").get(0))
            .contains("tenant=blue", "due=2025-01-01T10:00:00.5");
      }
    }

    private static Map<String, List<String>> byKey(List<ConsumerRecord<byte[], byte[]>> records) {
      return records.stream()
          .collect(
              Collectors.groupingBy(
                  TopicReader::key, Collectors.mapping(TopicReader::content, Collectors.toList())));
    }

    private void requireParked(String type, UUID invalid) throws SQLException {
      try (TopicReader topic = PIPELINE.reader(type + ".events")) {
        assertThat(TopicFaults.numbers(topic, 4)).containsExactly(1, 4);
        parking.awaitHeld(2);
        parking.correctAndRelease(invalid, 2);
        assertThat(TopicFaults.numbers(topic, 3)).containsExactly(1, 4, 2, 3);
      }
      parking.awaitHeld(0);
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

      SpillCommand.spill(PIPELINE, CdcPipeline.RELAY);
      assertThat(PIPELINE.texts(SlotFault.SLOTS)).isEmpty();
      for (int n = 17; n <= 24; n++) {
        parking.write("outbox_write", "Sharded", "a" + n % 8, n, 10);
      }
      shards.names().forEach(PIPELINE.rest()::resume);
      try (TopicReader topic = PIPELINE.reader("Sharded.events")) {
        Parking.requireInOrder(topic, Parking.numbers(1, 24));
        PIPELINE.awaitEmpty("outbox");
        parking.await("(SELECT count(*) FROM pg_replication_slots WHERE active) = 2");
        assertThat(topic.end()).isEqualTo(24);
      }
    }
  }
}
