package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.process.Wait;

/** Polling on an ordinary worker, and CDC on an exactly-once worker, each limited to 20 kB/s. */
@Tag("soak")
class ProducerQuotaIT {

  private static final int EVENTS = 1_100;
  private static final List<String> CONNECTORS =
      List.of(CdcPipeline.CONNECTOR, TopicFaults.POLLING);

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_deliver_without_a_restart_or_a_publish_error_when_the_broker_throttles()
      throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic("Slow.events", 1);
    PIPELINE.stack().broker().createTopic("Slow.polled", 1);
    faults.append("Slow", "a", 1, EVENTS, 800);
    try (Admin admin = faults.admin();
        FurtherWorker worker =
            new FurtherWorker(PIPELINE, "quota", Map.of("exactly.once.source.support", "enabled"));
        ConnectCluster exactlyOnce = worker.start();
        TopicReader captured = PIPELINE.reader("Slow.events");
        TopicReader polled = PIPELINE.reader("Slow.polled")) {
      setQuotas(admin, 20_000.0);
      // One request of this size is followed by a pause that is longer than a stall.
      PIPELINE
          .rest()
          .create(
              faults
                  .polling()
                  .with("producer.override.batch.size", "800000")
                  .with("producer.override.linger.ms", "3000"));
      assertThat(TopicFaults.numbers(polled, EVENTS)).hasSize(EVENTS).isSorted();

      faults.switchToCdc();
      faults.append("Slow", "a", 1, EVENTS, 800);
      exactlyOnce
          .rest()
          .create(
              PIPELINE
                  .packagedConnector("outbox-cdc-exactly-once.json")
                  .with("database.password", CdcPipeline.PASSWORD));
      assertThat(TopicFaults.numbers(captured, EVENTS)).hasSize(EVENTS).isSorted();

      setQuotas(admin, null);

      for (String log : List.of(faults.log(), worker.log())) {
        assertThat(log.lines().filter(line -> line.contains("Restarting the task"))).isEmpty();
        assertThat(log.lines().filter(line -> line.contains("Kafka is throttling"))).hasSize(1);
      }
      assertThat(PIPELINE.texts("SELECT publish_errors FROM outbox_status")).containsExactly("0");
    }
  }

  private static void setQuotas(Admin admin, Double bytesPerSecond) throws Exception {
    var rate = List.of(new ClientQuotaAlteration.Op("producer_byte_rate", bytesPerSecond));
    for (String connector : CONNECTORS) {
      Map<String, String> client =
          Map.of(ClientQuotaEntity.CLIENT_ID, "connector-producer-" + connector + "-0");
      admin
          .alterClientQuotas(
              List.of(new ClientQuotaAlteration(new ClientQuotaEntity(client), rate)))
          .all()
          .get();
    }
    Wait.require(
        "the broker to apply the quotas",
        CdcPipeline.GENEROUS,
        () ->
            admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size()
                == (bytesPerSecond == null ? 0 : CONNECTORS.size()));
  }
}
