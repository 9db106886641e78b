package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcRoad;
import org.outboxconnect.stack.EmbeddedStackBuilder;

/** Workers of a group die and come while four services write, and everything arrives. */
@Tag("ci")
@Timeout(900)
@DisplayNameGeneration(ReplaceUnderscores.class)
class ClusterFaultsIT {

  @Nested
  class With_cdc {

    @RegisterExtension static final CdcRoad ROAD = new CdcRoad(ClusterFaultsIT::withShortTimers);

    @Test
    void should_deliver_everything_in_order_when_workers_die_and_come() throws Exception {
      Scenario.prepare(ROAD);
      ROAD.createConnector();
      strike(ROAD, List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED));
    }
  }

  @Nested
  @Tag("soak")
  class With_polling {

    @RegisterExtension static final CdcRoad ROAD = new CdcRoad(ClusterFaultsIT::withShortTimers);

    @Test
    void should_deliver_everything_in_order_when_workers_die_and_come() throws Exception {
      Scenario.prepare(ROAD);
      PollingFaultsIT.createConnector(ROAD, 1);
      strike(ROAD, List.of(OutboxMode.RETAINED));
    }
  }

  /** {@code RebalanceIT} tests a takeover with the packaged values. */
  private static EmbeddedStackBuilder withShortTimers(EmbeddedStackBuilder stack) {
    return stack
        .workerSetting("scheduled.rebalance.max.delay.ms", "2000")
        .workerSetting("session.timeout.ms", "6000")
        .workerSetting("heartbeat.interval.ms", "1000");
  }

  private static void strike(CdcRoad road, List<OutboxMode> modes) throws Exception {
    Plan plan = Plan.of(Plan.seedOr(3), modes, ClusterFault.values());

    Outcome outcome = Scenario.run(road, "cluster", plan);

    assertThat(outcome.rolledBack()).isPositive();
  }
}
