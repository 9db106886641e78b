package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.Manual;

/** One relay takes over from the other, by the commands of docs/operations/switching-relays.md. */
abstract sealed class RelayChange implements Fault {

  static final String POLLING = "outbox-polling";

  private static final String PAGE = "docs/operations/switching-relays.md";

  /** Events that are committed while neither relay runs. */
  static final int MEANWHILE = 500;

  /** Starts a polling relay, or stops the one that it has started. */
  interface PollingHost {
    void start(CdcPipeline pipeline);

    void stop(CdcPipeline pipeline);
  }

  static final class Connector implements PollingHost {
    @Override
    public void start(CdcPipeline pipeline) {
      pipeline.create(pipeline.packagedConnector("outbox-polling.json"));
    }

    @Override
    public void stop(CdcPipeline pipeline) {
      end(pipeline, POLLING);
    }
  }

  static final class Embedded implements PollingHost {
    private OutboxRelay relay;

    @Override
    public void start(CdcPipeline pipeline) {
      relay = pipeline.embeddedRelay().start();
    }

    @Override
    public void stop(CdcPipeline pipeline) {
      relay.close();
    }
  }

  final PollingHost host;

  RelayChange(PollingHost host) {
    this.host = host;
  }

  static final class ToCdc extends RelayChange {

    ToCdc(PollingHost host) {
      super(host);
    }

    @Override
    public String title() {
      return "Polling relay replaced by CDC";
    }

    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcPipeline pipeline = scenario.pipeline();
      host.stop(pipeline);
      scenario.awaitCommits(MEANWHILE);
      prepareCdc(pipeline);
      pipeline.createConnector();
      scenario.awaitArrival();
      pipeline.awaitStreaming();
      return "CDC has delivered what polling left";
    }
  }

  static final class ToPolling extends RelayChange {

    ToPolling(PollingHost host) {
      super(host);
    }

    @Override
    public String title() {
      return "CDC replaced by the polling relay";
    }

    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcPipeline pipeline = scenario.pipeline();
      end(pipeline, CdcPipeline.CONNECTOR);
      scenario.awaitCommits(MEANWHILE);
      assertThat(pipeline.texts("SELECT 1 FROM outbox WHERE transient"))
          .as("transient rows")
          .isNotEmpty();
      toPolling(pipeline, host);
      scenario.awaitArrival();
      return "polling has delivered what CDC left";
    }
  }

  private static void end(CdcPipeline pipeline, String connector) {
    pipeline.rest().stop(connector);
    Wait.require(
        "the end of " + connector,
        CdcPipeline.GENEROUS,
        () -> {
          ConnectorStatus status = pipeline.rest().status(connector);
          return status.state().equals("STOPPED") && status.tasks().isEmpty();
        });
    pipeline.rest().deleteOffsets(connector);
    pipeline.rest().delete(connector);
  }

  /** The steps after the CDC connector has stopped. */
  static void toPolling(CdcPipeline pipeline, PollingHost host) throws Exception {
    pipeline.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    ReadmeCommands.run(pipeline, Manual.only("docs/operations/slot-recovery.md", "drop-slot"));
    ReadmeCommands.run(pipeline, Manual.only(PAGE, "to-polling"));
    host.start(pipeline);
  }

  /** The step between the end of the polling relay and the start of the CDC connector. */
  static void prepareCdc(CdcPipeline pipeline) throws Exception {
    ReadmeCommands.run(pipeline, Manual.only(PAGE, "to-cdc"));
  }
}
