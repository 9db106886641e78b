package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;

/** The same faults as those of the other relay, for the one that polls. */
@Timeout(900)
class PollingFaultsIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.RETAINED);

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(builder -> builder.workersBehindProxies().postgresSetting("fsync", "on"));

  @BeforeAll
  static void createConnector() throws Exception {
    Scenario.prepare(PIPELINE);
    createConnector(PIPELINE, 2);
  }

  /** The packaged file in place of the other relay's, under the name that faults strike. */
  static void createConnector(CdcPipeline pipeline, int tasks) throws Exception {
    pipeline.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    pipeline.create(
        pipeline
            .packagedConnector("outbox-polling.json")
            .named(CdcPipeline.CONNECTOR)
            .with("tasks.max", Integer.toString(tasks)));
  }

  /** Of an operator's, those that need neither slot nor settings of Debezium. */
  static List<Fault> faults() {
    List<Fault> faults = new ArrayList<>(List.of(ServerFault.values()));
    faults.addAll(
        List.of(OperatorFault.PAUSED, OperatorFault.STOPPED, OperatorFault.TASK_RESTARTED));
    faults.addAll(List.of(PollingFault.values()));
    return faults;
  }

  @ParameterizedTest
  @Tag("soak")
  @MethodSource("faults")
  void should_deliver_everything_in_order_when_it_strikes(Fault fault) throws Exception {
    strike(((Enum<?>) fault).name(), Plan.of(Plan.seedOr(fault.title().hashCode()), MODES, fault));
  }

  /** {@code ConnectContractIT} ends its sessions. */
  @Test
  @Tag("ci")
  void should_deliver_everything_in_order_after_outages_a_stop_and_a_pause() throws Exception {
    strike(
        "few",
        Plan.of(
            Plan.seedOr(8),
            MODES,
            ServerFault.BROKER_CUT,
            OperatorFault.STOPPED,
            OperatorFault.PAUSED,
            ServerFault.DATABASE_LONG_AWAY));
  }

  @Test
  @Tag("soak")
  void should_deliver_everything_in_order_when_faults_follow_one_another() throws Exception {
    strike("mixed", Plan.mixed(Plan.seedOr(8), MODES, faults(), 5));
  }

  private static void strike(String name, Plan plan) throws Exception {
    Outcome outcome = Scenario.run(PIPELINE, name.toLowerCase(Locale.ROOT), plan);

    int struckAt = plan.strikes().stream().mapToInt(Plan.Strike::afterEvents).sum();
    assertThat(outcome.committed()).isGreaterThan(struckAt);
    assertThat(outcome.rolledBack()).isPositive();
  }
}
