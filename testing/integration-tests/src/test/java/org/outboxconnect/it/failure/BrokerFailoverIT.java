package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;

/** Each of three brokers is killed in turn while four services write, and everything arrives. */
@Tag("soak")
@Timeout(900)
class BrokerFailoverIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(builder ->
          builder
              .brokers(3)
              .brokerSetting("leader.imbalance.check.interval.seconds", "2")
              .workerSetting("config.storage.replication.factor", "3")
              .workerSetting("offset.storage.replication.factor", "3")
              .workerSetting("status.storage.replication.factor", "3"));

  @BeforeAll
  static void prepare() throws Exception {
    Scenario.prepare(PIPELINE);
  }

  @Test
  void should_deliver_everything_in_order_with_cdc() throws Exception {
    PIPELINE.removeRelay();
    PIPELINE.createSlot();
    PIPELINE.createConnector();
    killEachBroker("cdc", List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED));
  }

  @Test
  void should_deliver_everything_in_order_with_polling() throws Exception {
    PIPELINE.removeRelay();
    PollingFaultsIT.createConnector(PIPELINE, 2);
    killEachBroker("polling", List.of(OutboxMode.RETAINED));
  }

  private static void killEachBroker(String name, List<OutboxMode> modes) throws Exception {
    Plan plan =
        Plan.of(
            Plan.seedOr(3), modes, new LeaderKilled(1), new LeaderKilled(2), new LeaderKilled(3));

    assertThat(Scenario.run(PIPELINE, name, plan).rolledBack()).isPositive();
  }
}
