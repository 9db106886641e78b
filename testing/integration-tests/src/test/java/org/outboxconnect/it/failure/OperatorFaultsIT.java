package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;

/** Operators pause, stop, change and restart while four services write, and everything arrives. */
@Tag("extended")
@Timeout(600)
class OperatorFaultsIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED);

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeAll
  static void createConnector() throws Exception {
    Scenario.prepare(PIPELINE);
    PIPELINE.create(PIPELINE.quickConnector().with("heartbeat.interval.ms", "500"));
  }

  /** {@link OperatorActionsIT} stops the connector. {@link MixedSoak} has that fault too. */
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"STOPPED", "TASK_RESTARTED", "TASK_RESTARTED_OFTEN"})
  void should_deliver_everything_in_order_when_it_happens(OperatorFault fault) throws Exception {
    strike(fault);
  }

  @Test
  @Tag("soak")
  void should_deliver_everything_in_order_when_the_task_is_restarted_often() throws Exception {
    strike(OperatorFault.TASK_RESTARTED_OFTEN);
  }

  private static void strike(OperatorFault fault) throws Exception {
    Plan plan = Plan.of(Plan.seedOr(fault.name().hashCode()), MODES, fault);

    Outcome outcome = Scenario.run(PIPELINE, fault.name().toLowerCase(Locale.ROOT), plan);

    assertThat(outcome.committed()).isGreaterThan(plan.strikes().get(0).afterEvents());
    assertThat(outcome.rolledBack()).isPositive();
  }
}
