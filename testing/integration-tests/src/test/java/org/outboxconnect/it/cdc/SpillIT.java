package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The packaged command drops a stalled slot. The connector sends its events from the table, and
 * creates a new one.
 */
class SpillIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @Test
  void should_send_the_waiting_events_first_and_once_when_the_connector_returns() throws Exception {
    Parking parking = new Parking(PIPELINE);
    PIPELINE.stack().broker().createTopic("Order.events", 1);
    PIPELINE.create(parking.connector("outbox-cdc.json"));
    write("streamed");
    parking.awaitConfirmation();
    PIPELINE.stopConnector();

    write("before the spill");
    SpillCommand.spill(PIPELINE, CdcPipeline.RELAY);
    assertThat(PIPELINE.texts("SELECT slot_name FROM pg_replication_slots")).isEmpty();
    write("after the spill");

    PIPELINE.rest().resume(CONNECTOR);
    PIPELINE.awaitStreaming();
    write("last");

    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.awaitKey("last");
      assertThat(records)
          .extracting(TopicReader::key)
          .containsExactly("streamed", "before the spill", "after the spill", "last");
      assertThat(records.stream().map(TopicReader::content).distinct()).hasSize(1);
    }
    PIPELINE.awaitEmpty("outbox");
    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  private static void write(String aggregate) throws Exception {
    PIPELINE.write(List.of(ParkingIT.event(aggregate)));
  }
}
