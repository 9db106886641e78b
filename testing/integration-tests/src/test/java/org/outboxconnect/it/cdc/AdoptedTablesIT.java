package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.it.cdc.TopicReader.header;

import java.sql.Connection;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;

/** Existing tables are adopted while their writers keep running. */
@Tag("extended")
class AdoptedTablesIT {

  private static final String JSON = "org.apache.kafka.connect.json.JsonConverter";
  private static final String TRACEPARENT =
      "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeAll
  static void createSchema() throws Exception {
    PIPELINE.run("CREATE SCHEMA app", "GRANT outbox_poller TO " + CdcPipeline.RELAY);
  }

  @AfterEach
  void removeRelay() throws Exception {
    assertThat(PIPELINE.texts("SELECT concat(problem, possible_gap) FROM outbox_status"))
        .containsExactly("");
    PIPELINE.removeRelay();
  }

  @Test
  void should_adopt_our_columns_while_the_cdc_relay_runs() throws Exception {
    PIPELINE.run(
        """
        CREATE TABLE app.outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregate_type text DEFAULT 'Plain', aggregate_id text,
          event_type text DEFAULT 'Placed', payload jsonb, headers jsonb DEFAULT '{"v": "2"}', created_at timestamptz DEFAULT now(),
          published_at timestamptz, tenant_id int DEFAULT 7)\
        """,
        "INSERT INTO app.outbox (aggregate_id, payload, published_at) VALUES ('history', '0', now())",
        "SELECT outbox_create('sales', 'outbox', 'outbox', 'outbox')");
    try (Connection superuser = PIPELINE.superuser()) {
      SchemaScripts.ADMIN.apply(superuser);
    }
    PIPELINE.createConnector();

    try (PlainWriters writers =
        new PlainWriters(
            PIPELINE, "INSERT INTO app.outbox (aggregate_id, payload) VALUES ('%d', '%d')")) {
      writers.awaitMore();
      PIPELINE.run("CALL outbox_adopt('app.outbox', header_columns => '{tenant_id:tenant}')");
      List<ConsumerRecord<byte[], byte[]>> records = writers.finishAndVerify("Plain.events");

      assertThat(records.stream().map(record -> header(record, "id")))
          .containsExactlyInAnyOrderElementsOf(
              PIPELINE.texts("SELECT id FROM app.outbox WHERE aggregate_id <> 'history'"));
      assertThat(TopicReader.headers(records.get(0)))
          .contains("v=2", "tenant=7", "eventType=Placed");
    }
  }

  @Test
  void should_adopt_numeric_ids_while_the_polling_relay_runs() throws Exception {
    PIPELINE.run(
        """
        CREATE TABLE app.events (id bigserial PRIMARY KEY, aggregate_id uuid, event_type text DEFAULT 'Placed', payload json,
          created_at timestamp DEFAULT now(), published_at timestamp)\
        """,
        "INSERT INTO app.events (aggregate_id, payload, published_at) VALUES (gen_random_uuid(), '0', now())",
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
    ConnectorFile polling =
        PIPELINE.packagedConnector("outbox-polling.json").named(CdcPipeline.CONNECTOR);
    PIPELINE.create(polling);

    try (PlainWriters writers =
        new PlainWriters(
            PIPELINE,
            "INSERT INTO app.events (aggregate_id, payload) VALUES (md5('%d')::uuid, '%d')")) {
      writers.awaitMore();
      PIPELINE.run("CALL outbox_adopt('app.events', aggregate_type => 'Numbered')");
      writers.awaitMore();
      assertThat(PIPELINE.reconfigure(polling.with("table", "app.events")).running()).isTrue();
      List<ConsumerRecord<byte[], byte[]>> records = writers.finishAndVerify("Numbered.events");

      assertThat(
              records.stream()
                  .map(record -> header(record, "id") + " " + TopicReader.key(record))
                  .distinct())
          .containsExactlyInAnyOrderElementsOf(
              PIPELINE.texts("SELECT id || ' ' || aggregate_id FROM app.events WHERE id > 1"));
      assertThat(UUID.fromString(header(records.get(0), "eventId")).version()).isEqualTo(8);
    }
  }

  @Test
  void should_take_over_the_slot_and_publication_of_debezium() throws Exception {
    PIPELINE.run(
        """
        CREATE TABLE app.outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255) NOT NULL,
          type varchar(255) NOT NULL, payload jsonb, tracingspancontext varchar(256))\
        """,
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots",
        "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')");
    PIPELINE.create(
        PIPELINE
            .debeziumConnector()
            .named(CdcPipeline.CONNECTOR)
            .without("heartbeat.action.query")
            .without("transforms.outbox.table.field.event.key")
            .without("transforms.outbox.route.by.field")
            .without("transforms.outbox.route.topic.replacement")
            .without("transforms.outbox.predicate")
            .with("transforms", "outbox")
            .with("table.include.list", "app.outboxevent")
            .with("slot.name", "debezium")
            .with("publication.name", "dbz_publication")
            .with("key.converter", JSON));
    ConnectorFile ours =
        PIPELINE
            .packagedConnector()
            .with("slot.name", "debezium")
            .with("publication.name", "dbz_publication")
            .with("transforms.outbox.route.topic.replacement", "outbox.event.${routedByValue}")
            .with("transforms.guard.topic.pattern", "outbox.event.${aggregate_type}")
            .with("key.converter", JSON);

    try (PlainWriters writers =
            new PlainWriters(
                PIPELINE,
                """
                INSERT INTO app.outboxevent VALUES (md5('%%1$d %%2$d')::uuid, 'Order', '%%1$d', 'Placed', '%%2$d', E'#Sat\\ntraceparent=%s\\n');
                DELETE FROM app.outboxevent WHERE aggregateid = '%%1$d'\
                """
                    .formatted(TRACEPARENT));
        TopicReader reader = PIPELINE.reader("outbox.event.Order")) {
      reader.await(100);
      assertThatThrownBy(
              () -> PIPELINE.run("CALL outbox_adopt('app.outboxevent', slot_name => 'debezium')"))
          .hasMessageContaining("Stop its connector first");
      PIPELINE.stopConnector();
      assertThatThrownBy(() -> PIPELINE.rest().put(ours)).hasMessageContaining("outbox_adopt");
      writers.awaitMore(); // these exist only in the slot
      PIPELINE.run("CALL outbox_adopt('app.outboxevent', slot_name => 'debezium')");
      assertThat(PIPELINE.reconfigure(ours).running()).isTrue();
      List<ConsumerRecord<byte[], byte[]>> records = writers.finishAndVerify("outbox.event.Order");

      ConsumerRecord<byte[], byte[]> ofOurs =
          records.stream()
              .filter(record -> record.headers().lastHeader("eventId") != null)
              .findFirst()
              .orElseThrow();
      assertThat(header(ofOurs, "traceparent")).isEqualTo(TRACEPARENT);
      assertThat(records.stream().map(record -> header(record, "id")).distinct())
          .hasSize(writers.committed());
    }
  }
}
