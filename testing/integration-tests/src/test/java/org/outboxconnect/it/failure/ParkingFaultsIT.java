package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.failure.Parked.Cause;
import org.outboxconnect.it.failure.Parked.Crash;
import org.outboxconnect.it.failure.Parked.Phase;

/**
 * Crashes while events are parked or released, with both readers. {@link MixedSoak} has them too.
 */
class ParkingFaultsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(Operator::stack);

  @BeforeAll
  static void prepare() throws SQLException {
    Scenario.prepare(PIPELINE);
  }

  @Test
  @Tag("ci")
  void should_lose_and_reorder_nothing_with_debeziums_reader() throws Exception {
    run(
        "few",
        "debezium",
        new Parked(Cause.DENIED_TOPIC, Crash.FAILOVER, Phase.PARKING),
        new Parked(Cause.UNPREDICTED_REFUSAL, Crash.POSTGRES_KILLED, Phase.RELEASE));
  }

  @Test
  @Tag("ci")
  void should_lose_and_reorder_nothing_with_the_direct_reader() throws Exception {
    run("few", "direct", new Parked(Cause.PREDICTED_REFUSAL, Crash.WORKER_KILLED, Phase.PARKING));
  }

  @ParameterizedTest
  @Tag("soak")
  @ValueSource(strings = {"debezium", "direct"})
  void should_lose_and_reorder_nothing_after_every_crash(String reader) throws Exception {
    List<Fault> faults = new ArrayList<>(Parked.all(PIPELINE.stack().postgres().major()));
    faults.add(1, ServerFault.BROKER_KILLED);
    run("all", reader, faults.toArray(Fault[]::new));
  }

  private static void run(String name, String reader, Fault... faults) throws Exception {
    PIPELINE.reconfigure(
        Operator.connector(PIPELINE, Operator.DEFAULT_PRESET).with("reader", reader));
    Plan plan = Plan.of(Plan.seedOr(11), List.of(OutboxMode.values()), faults);

    assertThat(Scenario.run(PIPELINE, name + "-" + reader, plan).rolledBack()).isPositive();
  }
}
