package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The packaged command moves a slot's events into the table, and the connector sends them. */
class SpillIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @Test
  void should_send_spilled_events_first_and_once_when_the_connector_returns() throws Exception {
    Parking parking = new Parking(PIPELINE);
    PIPELINE.stack().broker().createTopic("Order.events", 1);
    PIPELINE.create(parking.connector("outbox-cdc.json"));
    write("streamed");
    parking.awaitConfirmation();
    PIPELINE.stopConnector();

    try (Connection open = PIPELINE.service();
        Connection late = PIPELINE.service()) {
      PIPELINE.writer().append(open, ParkingIT.event("open across the spill"));
      PIPELINE.writer().append(late, ParkingIT.event("committed second"));
      write("committed first");
      late.commit();
      String end = PIPELINE.texts("SELECT pg_current_wal_flush_lsn()").get(0);

      assertThat(SpillCommand.spill(PIPELINE)).isEqualTo(2);

      assertThat(parking.holds(Parking.isConfirmed(end))).isTrue();
      write("after the spill");
      open.commit();
    }
    PIPELINE.rest().resume(CdcPipeline.CONNECTOR);
    parking.awaitHeld(0);
    write("last");

    try (TopicReader reader = PIPELINE.reader("Order.events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.awaitKey("last");
      assertThat(records)
          .extracting(TopicReader::key)
          .containsExactly(
              "streamed",
              "committed first",
              "committed second",
              "after the spill",
              "open across the spill",
              "last");
      assertThat(records.stream().map(TopicReader::content).distinct()).hasSize(1);
    }
    assertThat(PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status"))
        .containsExactly("");
  }

  private static void write(String aggregate) throws Exception {
    PIPELINE.write(List.of(ParkingIT.event(aggregate)));
  }
}
