package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.Wait;

/**
 * The worker has a heap of 512 MB: 54 bytes for each of these events, less than the text of its id
 * takes. About a quarter of an hour.
 */
@Tag("soak")
@Timeout(3600)
class LargeBacklogIT {

  private static final int EVENTS = 10_000_000;
  private static final TopicPartition PARTITION = new TopicPartition("Order.events", 0);

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_drain_10_million_rows_without_a_repeat() throws Exception {
    PIPELINE.removeRelay(); // its slot would keep all WAL
    PIPELINE.stack().broker().createTopic(PARTITION.topic(), 1);
    PIPELINE.run(
        "GRANT outbox_poller TO " + CdcPipeline.RELAY,
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) SELECT uuidv7(), 'Order', n, 'Made', to_jsonb(n) FROM generate_series(1, %d) AS n"
            .formatted(EVENTS));

    PIPELINE.create(PIPELINE.packagedConnector("outbox-polling.json"));

    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      for (int part = 1; part <= 20; part++) {
        int wanted = EVENTS / 20 * part;
        Wait.require(wanted + " records", Duration.ofMinutes(5), () -> records(admin) >= wanted);
        System.out.printf("[backlog] %d records%n", wanted);
      }
      Wait.require(
          "all rows to be marked",
          CdcPipeline.GENEROUS,
          () -> PIPELINE.texts("SELECT id FROM outbox WHERE published_at IS NULL").isEmpty());
      assertThat(records(admin)).isEqualTo(EVENTS);
    }
    assertThat(PIPELINE.rest().status("outbox-polling").running()).isTrue();
  }

  private static long records(Admin admin) throws Exception {
    return admin
        .listOffsets(Map.of(PARTITION, OffsetSpec.latest()))
        .partitionResult(PARTITION)
        .get()
        .offset();
  }
}
