package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.process.Wait;

/** The backlog of 720 MB is larger than the worker's heap of 512 MB. */
@Tag("soak")
@Timeout(600)
class LargeEventOutageIT {

  private static final int EVENTS = 800;
  private static final TopicPartition PARTITION = new TopicPartition("order.events", 0);
  private static final String WRITE =
      "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(repeat('x', 899000))) FROM generate_series(1, %d)";

  /** After one heartbeat interval without a broker, the worker would stop the task. */
  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(settings ->
          settings
              .workerSetting("heartbeat.interval.ms", "120000")
              .workerSetting("session.timeout.ms", "240000"));

  @Test
  void should_leave_large_events_in_postgres_while_the_broker_is_down() throws Exception {
    PIPELINE.stack().broker().createTopic(PARTITION.topic(), 1);
    PIPELINE.createConnector();
    PIPELINE.run(WRITE.formatted(1)); // the first event of a size is sent alone
    awaitRecords(1);

    PIPELINE.stack().broker().kill();
    PIPELINE.run(WRITE.formatted(EVENTS));
    PIPELINE.awaitStatus("publish_errors > 0");
    PIPELINE.stack().broker().start();

    awaitRecords(1 + EVENTS);
    assertThat(Files.readString(PIPELINE.stack().connect().workers().get(0).logFile()))
        .doesNotContain("OutOfMemoryError");
  }

  private static void awaitRecords(int count) {
    String brokers = PIPELINE.stack().broker().bootstrapServers();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", brokers))) {
      Wait.require(
          count + " records",
          Duration.ofMinutes(4),
          () ->
              admin
                      .listOffsets(Map.of(PARTITION, OffsetSpec.latest()))
                      .all()
                      .get()
                      .get(PARTITION)
                      .offset()
                  >= count);
    }
  }
}
