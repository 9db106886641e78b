package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The primary dies while four services write, and a standby with a copy of the slot takes over. */
@Tag("extended")
@Timeout(600)
class PromotionIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED);

  @Nested
  @Tag("soak")
  class On_17 {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(17);

    @Test
    void should_deliver_everything_that_the_new_primary_knows() throws Exception {
      promote(PIPELINE, 17);
    }
  }

  @Nested
  class On_18 {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(19);

    @Test
    void should_deliver_everything_that_the_new_primary_knows() throws Exception {
      promote(PIPELINE, 19);
    }
  }

  private static void promote(CdcPipeline pipeline, int major) throws Exception {
    Scenario.prepare(pipeline);
    pipeline.create(pipeline.packagedConnector().with("heartbeat.interval.ms", "500"));
    PostgresServer standby = pipeline.stack().postgres().startStandby();
    // The control: without this setting events arrive that the standby has never seen.
    Scenario.run(pipeline, "ahead", Plan.of(Plan.seedOr(1), MODES, new StandbyAway(standby)));
    pipeline.stack().postgres().holdFailoverSlotsFor(standby);
    awaitSynced(pipeline, standby);
    letOnlyTheConsumerWaitForTheStandby(pipeline);
    Promoted fault = new Promoted(standby);
    Plan plan = Plan.of(Plan.seedOr(major), MODES, fault);

    Outcome outcome = Scenario.run(pipeline, "promoted", plan);

    assertThat(pipeline.stack().postgres().isAlive()).isFalse();
    assertThat(outcome.committed()).isPositive();
    assertThat(fault.lostWithThePrimary()).isGreaterThanOrEqualTo(Promoted.MISSED);
    // None of the undone commits was published, so only the new timeline shows the loss.
    assertThat(pipeline.texts(standby, "SELECT possible_gap FROM outbox_status"))
        .singleElement()
        .asString()
        .contains("promoted");
  }

  /** What a consumer has done must not be undone by the failover: that is another promise. */
  private static void letOnlyTheConsumerWaitForTheStandby(CdcPipeline pipeline)
      throws SQLException {
    for (String role : List.of(CdcPipeline.SERVICE, CdcPipeline.RELAY)) {
      pipeline.run("ALTER ROLE %s SET synchronous_commit = local".formatted(role));
    }
    // The standby calls itself as its slot.
    String name = pipeline.texts("SHOW synchronized_standby_slots").get(0);
    pipeline.stack().postgres().set("synchronous_standby_names", name);
    Wait.require(
        "the standby to be synchronous",
        CdcPipeline.GENEROUS,
        () ->
            pipeline.texts("SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'").size()
                == 1);
  }

  /** A failover slot is copied only after it has moved once: heartbeats see to that. */
  private static void awaitSynced(CdcPipeline pipeline, PostgresServer standby) {
    Wait.require(
        "a copy of the slot",
        CdcPipeline.GENEROUS,
        () ->
            pipeline
                .texts(standby, "SELECT synced AND NOT temporary FROM pg_replication_slots")
                .equals(List.of("t")));
  }
}
