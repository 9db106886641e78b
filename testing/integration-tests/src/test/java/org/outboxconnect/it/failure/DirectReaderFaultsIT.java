package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;

/**
 * The main kinds of {@link MixedSoak}, once each, with the direct reader. {@link ParkingFaultsIT}
 * kills its worker.
 */
@Tag("extended")
class DirectReaderFaultsIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE = new CdcPipeline(Operator::stack).withDirectReader();

  @Test
  void should_lose_no_event_silently() throws Exception {
    Scenario.prepare(PIPELINE);
    PIPELINE.create(Operator.connector(PIPELINE, "outbox-cdc-direct.json"));
    Plan plan =
        Plan.of(
            Plan.seedOr(7),
            List.of(OutboxMode.values()),
            OperatorFault.READER_CHANGED,
            ServerFault.POSTGRES_KILLED,
            ServerFault.BROKER_CUT,
            OperatorAction.TABLE_UNPUBLISHED,
            OperatorAction.SLOT_DROPPED,
            new Rewind(Rewind.Source.COPY_WITH_SLOT, Rewind.Reconnect.WAL_AHEAD));

    assertThat(Scenario.run(PIPELINE, "direct", plan).rolledBack()).isPositive();
  }
}
