package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.sql.Connection;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectorFile;

class CdcPathIT {

  private static final int EARLY_EVENTS = 5;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @BeforeAll
  static void writeSomeEventsBeforeTheConnectorExists() throws Exception {
    PIPELINE.run("SELECT pg_drop_replication_slot('outbox')");
    PIPELINE.write(List.of(eventWithOddText("Table.v1-x_y")));
    PIPELINE.createSlot();
    for (int i = 0; i < EARLY_EVENTS; i++) {
      PIPELINE.write(List.of(event("Early", "early-" + i, "{}")));
    }
    assertThat(PIPELINE.rest().get("/connectors")).isEmpty();
    PIPELINE.createConnector();
  }

  @Test
  void should_deliver_events_that_were_written_before_the_connector_existed() {
    try (TopicReader reader = PIPELINE.reader("Early.events")) {
      assertThat(reader.await(EARLY_EVENTS))
          .extracting(TopicReader::key)
          .containsExactlyInAnyOrder("early-0", "early-1", "early-2", "early-3", "early-4");
    }
  }

  @Test
  void should_send_no_record_when_the_transaction_is_rolled_back() throws Exception {
    try (Connection service = PIPELINE.service();
        TopicReader reader = PIPELINE.reader("Rollback.events")) {
      PIPELINE.writer().append(service, event("Rollback", "one", "{\"committed\": false}"));
      service.rollback();
      PIPELINE.writer().append(service, event("Rollback", "one", "{\"committed\": true}"));
      service.commit();

      // The same aggregate, so the same partition: the other record would stand before it.
      assertThat(reader.await(1))
          .extracting(TopicReader::value)
          .containsExactly("{\"committed\": true}");
    }
  }

  @Test
  void should_deliver_many_rapid_events_of_one_aggregate_in_order() throws Exception {
    int transactions = 200;
    int perTransaction = 10;
    try (Connection service = PIPELINE.service();
        TopicReader reader = PIPELINE.reader("Rapid.events")) {
      for (int t = 0; t < transactions; t++) {
        int first = t * perTransaction;
        PIPELINE
            .writer()
            .appendAll(
                service,
                IntStream.range(first, first + perTransaction)
                    .mapToObj(n -> event("Rapid", "one", "{\"n\": %d}".formatted(n)))
                    .toList());
        service.commit();
      }

      List<ConsumerRecord<byte[], byte[]>> records = reader.await(transactions * perTransaction);

      assertThat(records)
          .extracting(TopicReader::value)
          .containsExactlyElementsOf(
              IntStream.range(0, transactions * perTransaction)
                  .mapToObj("{\"n\": %d}"::formatted)
                  .toList());
      assertThat(records)
          .extracting(ConsumerRecord::partition)
          .containsOnly(records.get(0).partition());
    }
  }

  /** Keys of the connector, of Debezium and of Connect take different paths through a worker. */
  @ParameterizedTest
  @CsvSource({
    "skipped.operations, 'c,u,d,t'",
    "table.include.list, outbox",
    "errors.tolerance, all"
  })
  void should_reject_a_setting_that_drops_events_on_its_key(String key, String value) {
    ConnectorFile connector = PIPELINE.packagedConnector().named("rejected").with(key, value);

    assertThat(PIPELINE.rest().validate(connector).findParents("errors"))
        .filteredOn(result -> !result.path("errors").isEmpty())
        .extracting(result -> result.path("name").asText())
        .containsExactly(key);
    assertThatThrownBy(() -> PIPELINE.rest().create(connector)).hasMessageContainingAll("400", key);
  }

  @Test
  void should_give_the_remedy_when_the_worker_hides_the_error_of_a_provided_value()
      throws Exception {
    Files.writeString(
        PIPELINE.stack().secretsFolder().resolve("wrong-password"), "not-the-password");
    ConnectorFile connector =
        PIPELINE
            .packagedConnector()
            .named("rejected")
            .with(
                "database.password",
                "${dir:%s:wrong-password}".formatted(PIPELINE.stack().secretsFolder()));

    assertThatThrownBy(() -> PIPELINE.rest().create(connector))
        .hasMessageContainingAll("400", "database.password was rejected", "trailing newline")
        .hasMessageNotContaining("not-the-password");
  }

  private static OutboxEvent eventWithOddText(String aggregateType) {
    UUID id = UUID.fromString("0199f000-0000-7000-8000-000000000001");
    return OutboxEvent.builder()
        .id(id)
        .aggregateType(aggregateType)
        .aggregateId("Bestellung \"7\" ä€😀")
        .eventType("OrderPlaced")
        .payloadJson(
            "{\"total\":1.10,\"big\":9007199254740993,\"more\":1234567890123456789,\"a\":[],\"n\":null,\"t\":\"ä€😀 \\\"q\\\"\"}")
        .header("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
        .header("tracestate", "vendor=1")
        .header("baggage", "user=a%20b+c")
        .header("schemaVersion", "007")
        .build();
  }

  @Test
  void should_put_exactly_these_bytes_on_the_topic_also_from_the_table() throws Exception {
    assertBytesOn("Table.v1-x_y.events");
    PIPELINE.awaitEmpty("outbox");
    PIPELINE.write(List.of(eventWithOddText("Bytes.v1-x_y")));

    assertBytesOn("Bytes.v1-x_y.events");
  }

  private static void assertBytesOn(String topic) {
    try (TopicReader reader = PIPELINE.reader(topic)) {
      assertThat(reader.await(1))
          .singleElement()
          .satisfies(record -> {
            assertThat(record.topic()).isEqualTo(topic);
            assertThat(TopicReader.key(record)).isEqualTo("Bestellung \"7\" ä€😀");
            assertThat(TopicReader.value(record))
                .isEqualTo(
                    "{\"a\": [], \"n\": null, \"t\": \"ä€😀 \\\"q\\\"\", \"big\": 9007199254740993,"
                        + " \"more\": 1234567890123456789, \"total\": 1.10}");
            assertThat(TopicReader.headers(record))
                .containsExactly(
                    "baggage=user=a%20b+c",
                    "eventId=0199f000-0000-7000-8000-000000000001",
                    "eventType=OrderPlaced",
                    "id=0199f000-0000-7000-8000-000000000001",
                    "schemaVersion=007",
                    "traceparent=00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
                    "tracestate=vendor=1");
          });
    }
  }

  private static OutboxEvent event(String aggregateType, String aggregateId, String payload) {
    return OutboxEvent.of(aggregateType, aggregateId, "Happened", payload);
  }
}
