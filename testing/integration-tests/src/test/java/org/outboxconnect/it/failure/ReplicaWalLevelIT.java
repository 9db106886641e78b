package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.failure.Rewind.Reconnect;
import org.outboxconnect.it.failure.Rewind.Source;

/** Under {@code wal_level=replica}, PostgreSQL 19 decodes only while it has a usable slot. */
@Tag("extended")
@Timeout(600)
class ReplicaWalLevelIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.TRANSIENT, OutboxMode.RETAINED);

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(
          stack -> Operator.stack(stack).postgres(19).postgresSetting("wal_level", "replica"));

  @Test
  void should_lose_and_reorder_nothing_while_decoding_goes_off_and_on() throws Exception {
    List<Fault> faults =
        List.of(
            ServerFault.POSTGRES_KILLED,
            OperatorAction.SLOT_DROPPED,
            OperatorAction.SLOT_RECREATED_BY_HAND,
            OperatorAction.SLOT_INVALIDATED,
            Spilled.FROM_PAUSED_CONNECTOR,
            Spilled.POSTGRES_KILLED_AFTER,
            Spilled.FAILOVER,
            new Rewind(Source.COPY_WITHOUT_SLOT, Reconnect.NEW_ADDRESS));
    Plan plan = Plan.shuffled(Plan.seedOr(19), MODES, faults, faults.size());
    Scenario.prepare(PIPELINE);
    PIPELINE.create(Operator.connector(PIPELINE, Operator.DEFAULT_PRESET));

    assertThat(Scenario.run(PIPELINE, "replica", plan).rolledBack()).isPositive();

    assertThat(PIPELINE.texts("SHOW wal_level")).containsExactly("replica");
    assertThat(
            WorkerLog.count(PIPELINE.stack().postgres().logFile(), "logical decoding is disabled"))
        .isPositive();
  }
}
