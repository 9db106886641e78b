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

/** Servers die and networks are cut while four services write, and everything arrives. */
@Tag("ci")
@Timeout(600)
class ServerFaultsIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED);

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(builder -> builder.workersBehindProxies().postgresSetting("fsync", "on"));

  @BeforeAll
  static void createConnector() throws Exception {
    Scenario.prepare(PIPELINE);
    PIPELINE.create(PIPELINE.quickConnector());
  }

  /** {@code DATABASE_LONG_AWAY} starts with a cut. {@link MixedSoak} has the short one. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DATABASE_CUT")
  void should_deliver_everything_in_order_when_it_strikes(ServerFault fault) throws Exception {
    strike(fault.name(), fault);
  }

  @Test
  @Tag("soak")
  void should_reconnect_with_the_packaged_backoff() throws Exception {
    PIPELINE.reconfigure(PIPELINE.packagedConnector());
    try {
      strike("packaged", ServerFault.POSTGRES_KILLED);
    } finally {
      PIPELINE.reconfigure(PIPELINE.quickConnector());
    }
  }

  private static void strike(String name, ServerFault fault) throws Exception {
    Plan plan = Plan.of(Plan.seedOr(fault.name().hashCode()), MODES, fault);

    Outcome outcome = Scenario.run(PIPELINE, name.toLowerCase(Locale.ROOT), plan);

    assertThat(outcome.committed()).isGreaterThan(plan.strikes().get(0).afterEvents());
    assertThat(outcome.rolledBack()).isPositive();
  }
}
