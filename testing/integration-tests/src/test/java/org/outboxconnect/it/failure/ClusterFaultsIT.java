package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.EmbeddedStackBuilder;

/**
 * Workers of a group die and come while four services write, and everything arrives. Each connector
 * has one task, which Connect has to move. In CI, {@code RebalanceIT} tests a takeover, and {@link
 * ServerFaultsIT} a kill under load.
 */
@Tag("soak")
@Timeout(900)
class ClusterFaultsIT {

  @Nested
  class With_cdc {

    @RegisterExtension
    static final CdcPipeline PIPELINE = new CdcPipeline(ClusterFaultsIT::withShortTimers);

    @Test
    void should_deliver_everything_in_order_when_workers_die_and_come() throws Exception {
      Scenario.prepare(PIPELINE);
      PIPELINE.create(CdcPipeline.withOneTask(PIPELINE.packagedConnector()));
      strike(PIPELINE, List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED));
    }
  }

  @Nested
  class With_polling {

    @RegisterExtension
    static final CdcPipeline PIPELINE = new CdcPipeline(ClusterFaultsIT::withShortTimers);

    @Test
    void should_deliver_everything_in_order_when_workers_die_and_come() throws Exception {
      Scenario.prepare(PIPELINE);
      PollingFaultsIT.createConnector(PIPELINE, 1);
      strike(PIPELINE, List.of(OutboxMode.RETAINED));
    }
  }

  /** {@code RebalanceIT} tests a takeover with the packaged values. */
  private static EmbeddedStackBuilder withShortTimers(EmbeddedStackBuilder stack) {
    return stack
        .workerSetting("scheduled.rebalance.max.delay.ms", "2000")
        .workerSetting("session.timeout.ms", "6000")
        .workerSetting("heartbeat.interval.ms", "1000");
  }

  private static void strike(CdcPipeline pipeline, List<OutboxMode> modes) throws Exception {
    Plan plan = Plan.of(Plan.seedOr(3), modes, ClusterFault.values());

    Outcome outcome = Scenario.run(pipeline, "cluster", plan);

    assertThat(outcome.rolledBack()).isPositive();
  }
}
