package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.kafka.KafkaMessageFactory;
import java.net.URI;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reads the records of both relays with the CloudEvents SDK. */
@Tag("extended")
class CloudEventsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private static final String SOURCE = "https://shop.example/orders";
  private static final String TRACEPARENT = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";

  @Test
  void should_be_read_by_the_sdk_from_both_relays() throws Exception {
    PIPELINE.create(
        PIPELINE
            .packagedConnector()
            .with("transforms.headers.cloudevents.source", SOURCE)
            .with("transforms.guard.payload.max.bytes", "4096")
            .with("transforms.guard.on.violation", "quarantine"));
    PIPELINE.awaitStatus("relay = 'cdc' AND problem IS NULL");
    assertReadable("write");
    assertReadable("append");
    assertGuardCountsTheSubject();

    PIPELINE.removeRelay();
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    PIPELINE.create(
        PIPELINE.packagedConnector("outbox-polling.json").with("cloudevents.source", SOURCE));
    assertReadable("append");
  }

  private static void write(String mode) throws SQLException {
    PIPELINE.run(
        "SELECT outbox_allow_binary()",
        """
        SELECT outbox_%1$s('%1$s', 'größe 1', 'Placed', '{"a":1}', '{"traceparent": "%2$s", "tracestate": "a=1"}');
        SELECT outbox_%1$s_bytes('%1$s', 'b', 'Placed', '\\x00ff'::bytea, content_type => 'application/avro');
        SELECT outbox_%1$s_tombstone('%1$s', 'c', 'Placed');
        SELECT outbox_%1$s('%1$s', 'd', 'Placed', '1', '{"ce_tenant": "7", "ce_time": "2026-01-02T03:04:05Z",
          "ce_dataschema": "urn:order:2", "ce_id": "copied", "ce_specversion": "0.3", "ce_Not_valid": "x"}');
        SELECT outbox_%1$s('%1$s', 'e', 'Placed', '1', '{"ce_time": "noon", "ce_dataschema": "a b", "ce_data": "x"}')
        """
            .formatted(mode, TRACEPARENT));
  }

  private static void assertReadable(String mode) throws SQLException {
    write(mode);
    try (TopicReader reader = PIPELINE.reader(mode + ".events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(5);

      assertThat(records.stream().map(record -> KafkaMessageFactory.createReader(record).toEvent()))
          .containsExactlyInAnyOrderElementsOf(
              records.stream().map(CloudEventsIT::expected).toList());
    }
  }

  private static CloudEvent expected(ConsumerRecord<byte[], byte[]> record) {
    CloudEventBuilder event =
        CloudEventBuilder.v1()
            .withId(TopicReader.header(record, "eventId"))
            .withSource(URI.create(SOURCE))
            .withType("Placed")
            .withSubject(TopicReader.key(record));
    return (switch (TopicReader.key(record)) {
          case "b" -> event.withData("application/avro", new byte[] {0, -1});
          case "c" -> event;
          case "d" ->
              json(event, "1")
                  .withExtension("tenant", "7")
                  .withTime(OffsetDateTime.parse("2026-01-02T03:04:05Z"))
                  .withDataSchema(URI.create("urn:order:2"));
          case "e" -> json(event, "1");
          default ->
              json(event, "{\"a\": 1}")
                  .withExtension("traceparent", TRACEPARENT)
                  .withExtension("tracestate", "a=1");
        })
        .build();
  }

  private static CloudEventBuilder json(CloudEventBuilder event, String data) {
    return event.withData("application/json", data.getBytes(UTF_8));
  }

  /** The key fits the limit once, but not twice, and the guard has no setting for CloudEvents. */
  private static void assertGuardCountsTheSubject() throws SQLException {
    PIPELINE.run(
        "SELECT outbox_write('large', repeat('k', 2500), 'Placed', '1')",
        "SELECT outbox_append('large', repeat('k', 2500), 'Placed', '1')");
    try (TopicReader reader = PIPELINE.reader("outbox.quarantine")) {
      assertThat(reader.await(2))
          .allSatisfy(record ->
              assertThat(TopicReader.headers(record))
                  .anyMatch(header -> header.contains("record-size"))
                  .noneMatch(header -> header.startsWith("ce_")));
    }
  }
}
