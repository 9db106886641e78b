package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;

/** The packaged connector gets past an event that it cannot send. */
class ParkingIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @Test
  void should_hold_only_the_aggregate_of_an_invalid_event_until_it_is_corrected() throws Exception {
    Parking parking = new Parking(PIPELINE);
    PIPELINE.stack().broker().createTopic("Order.events", 1);
    PIPELINE.create(parking.connector("outbox-cdc.json"));
    UUID invalid = parking.write("outbox_write", "Order", "held", 1, Parking.INVALID_BYTES);
    OutboxEvent behind = event("held");
    PIPELINE.write(List.of(behind, event("streamed")));

    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      assertThat(reader.await(1)).extracting(TopicReader::key).containsExactly("streamed");
      PIPELINE.awaitStatus("parked_events = 1 AND parked_event_id = '%s'".formatted(invalid));
      parking.awaitHeld(2);
      parking.awaitConfirmation();

      parking.correctAndRelease(invalid, 1);

      List<ConsumerRecord<byte[], byte[]>> records = reader.await(3);
      assertThat(records).extracting(TopicReader::key).containsExactly("streamed", "held", "held");
      assertThat(TopicReader.value(records.get(1))).isEqualTo("\"1 corrected\"");
      assertThat(TopicReader.header(records.get(2), "id")).isEqualTo(behind.id().toString());
      assertThat(TopicReader.content(records.get(2)))
          .isEqualTo(TopicReader.content(records.get(0)));
      parking.awaitHeld(0);
    }
  }

  static OutboxEvent event(String aggregate) {
    return OutboxEvent.builder()
        .aggregateType("Order")
        .aggregateId(aggregate)
        .eventType("Größe \"geändert\"")
        .payloadJson("{\"t\":\"ä€😀 \\\\ \\\"q\\\"\",\"total\":1.10,\"n\":null}")
        .header("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
        .header("größe", "{a,\"b\"}")
        .build();
  }
}
