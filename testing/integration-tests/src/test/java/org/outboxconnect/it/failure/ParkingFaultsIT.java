package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.failure.Parked.Cause;
import org.outboxconnect.it.failure.Parked.Crash;
import org.outboxconnect.it.failure.Parked.Phase;

/** Crashes while events are parked or released. {@link MixedSoak} has them too. */
class ParkingFaultsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(Operator::stack);

  @BeforeAll
  static void prepare() throws SQLException {
    Scenario.prepare(PIPELINE);
  }

  @Test
  @Tag("ci")
  void should_lose_and_reorder_nothing_when_postgres_fails() throws Exception {
    run(
        "server",
        new Parked(Cause.DENIED_TOPIC, Crash.FAILOVER, Phase.PARKING),
        new Parked(Cause.UNPREDICTED_REFUSAL, Crash.POSTGRES_KILLED, Phase.RELEASE));
  }

  @Test
  @Tag("ci")
  void should_lose_and_reorder_nothing_when_the_worker_is_killed() throws Exception {
    run("worker", new Parked(Cause.PREDICTED_REFUSAL, Crash.WORKER_KILLED, Phase.PARKING));
  }

  @Test
  @Tag("soak")
  void should_lose_and_reorder_nothing_after_every_crash() throws Exception {
    List<Fault> faults = new ArrayList<>(Parked.all(PIPELINE.stack().postgres().major()));
    faults.add(1, ServerFault.BROKER_KILLED);
    run("all", faults.toArray(Fault[]::new));
  }

  private static void run(String name, Fault... faults) throws Exception {
    PIPELINE.reconfigure(Operator.connector(PIPELINE, Operator.DEFAULT_PRESET));
    Plan plan = Plan.of(Plan.seedOr(11), List.of(OutboxMode.values()), faults);

    assertThat(Scenario.run(PIPELINE, name, plan).rolledBack()).isPositive();
  }
}
