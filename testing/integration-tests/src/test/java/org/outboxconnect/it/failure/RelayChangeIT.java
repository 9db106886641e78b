package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcRoad;
import org.outboxconnect.testing.RequiredTool;

/** From polling to CDC and back while services write: no consumer notices but for repeats. */
@Tag("ci")
@Timeout(600)
@RequiredTool("psql")
@DisplayNameGeneration(ReplaceUnderscores.class)
class RelayChangeIT {

  @RegisterExtension static final CdcRoad ROAD = new CdcRoad();

  @Test
  void should_deliver_everything_in_order_when_one_relay_takes_over_from_the_other()
      throws Exception {
    ROAD.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "GRANT outbox_poller TO " + CdcRoad.RELAY);
    Scenario.prepare(ROAD);
    ROAD.create(ROAD.packagedConnector("outbox-polling.json"));
    RelayChange toCdc = new RelayChange.ToCdc();
    RelayChange toPolling = new RelayChange.ToPolling();

    Outcome outcome =
        Scenario.run(
            ROAD,
            "change",
            Plan.of(Plan.seedOr(3), List.of(OutboxMode.values()), toCdc, toPolling));

    assertThat(outcome.repeats())
        .isPositive()
        .isLessThanOrEqualTo(toCdc.mostRepeats() + toPolling.mostRepeats());
  }
}
