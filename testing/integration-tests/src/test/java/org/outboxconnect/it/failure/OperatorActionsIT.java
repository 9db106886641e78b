package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.failure.Rewind.Reconnect;
import org.outboxconnect.it.failure.Rewind.Source;

/** Each operator action once, while services write in all modes. {@link MixedSoak} mixes them. */
@Tag("ci")
@Timeout(600)
class OperatorActionsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(Operator::stack);

  @Test
  void should_lose_no_event_whose_commit_remains() throws Exception {
    List<Fault> faults = new ArrayList<>(List.of(OperatorAction.values()));
    faults.add(new Rewind(Source.STANDBY, Reconnect.WAL_BEHIND));
    faults.add(new Rewind(Source.COPY_WITH_SLOT, Reconnect.WAL_AHEAD));
    faults.add(new Rewind(Source.COPY_WITHOUT_SLOT, Reconnect.NEW_ADDRESS));
    Plan plan = Plan.shuffled(Plan.seedOr(19), List.of(OutboxMode.values()), faults, faults.size());
    Scenario.prepare(PIPELINE);
    PIPELINE.create(Operator.connector(PIPELINE, Operator.DEFAULT_PRESET));

    assertThat(Scenario.run(PIPELINE, "actions", plan).rolledBack()).isPositive();
  }
}
