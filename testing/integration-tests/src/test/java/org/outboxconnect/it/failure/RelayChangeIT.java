package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.testing.RequiredTool;

/** From polling to CDC and back while services write: no consumer notices but for repeats. */
@Tag("extended")
@Timeout(600)
@RequiredTool("psql")
class RelayChangeIT {

  @Nested
  @Tag("soak")
  class With_the_connector {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @Test
    void should_deliver_everything_in_order() throws Exception {
      switchTwice(PIPELINE, new RelayChange.Connector());
    }
  }

  @Nested
  class With_the_embedded_relay {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @Test
    void should_deliver_everything_in_order() throws Exception {
      switchTwice(PIPELINE, new RelayChange.Embedded());
    }
  }

  private static void switchTwice(CdcPipeline pipeline, RelayChange.PollingHost host)
      throws Exception {
    pipeline.run(
        "SELECT pg_drop_replication_slot('outbox')",
        "DROP PUBLICATION outbox",
        "GRANT outbox_poller TO " + CdcPipeline.RELAY);
    Scenario.prepare(pipeline);
    host.start(pipeline);
    RelayChange toCdc = new RelayChange.ToCdc(host);
    RelayChange toPolling = new RelayChange.ToPolling(host);

    Outcome outcome =
        Scenario.run(
            pipeline,
            "change",
            Plan.of(Plan.seedOr(3), List.of(OutboxMode.values()), toCdc, toPolling));

    host.stop(pipeline);
    // Only the events that a relay had in flight when it stopped can arrive twice.
    assertThat(outcome.repeats()).isLessThan(RelayChange.MEANWHILE);
  }
}
