package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;

/** One relay takes over from the other, by the commands of docs/operations/switching-relays.md. */
abstract sealed class RelayChange implements Fault {

  static final String POLLING = "outbox-polling";

  private static final String PAGE = "switching-relays.md";

  /** Events that are committed while both relays see them, or neither runs. */
  private static final int MEANWHILE = 500;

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
  private int mostRepeats;

  RelayChange(PollingHost host) {
    this.host = host;
  }

  /** How many events can have come twice because of the change, once it has been made. */
  int mostRepeats() {
    return mostRepeats;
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
      List<String> commands = ReadmeCommands.of(PAGE, "## From polling to CDC");
      assertThat(commands).hasSize(3);
      int before = scenario.committed();
      ReadmeCommands.run(pipeline, commands.get(0));
      scenario.awaitCommits(MEANWHILE);
      ReadmeCommands.run(pipeline, commands.get(1));
      host.stop(pipeline);
      ReadmeCommands.run(pipeline, commands.get(2));
      int most = scenario.committed() - before;
      pipeline.createConnector();
      return takeOver(scenario, most);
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
      ReadmeCommands.run(pipeline, ReadmeCommands.of(PAGE, "## From CDC to polling").get(0));
      assertThat(pipeline.texts("SELECT 1 FROM outbox WHERE position < 0"))
          .as("copied events")
          .isNotEmpty();
      String unmarked =
          pipeline.texts("SELECT count(*) FROM outbox WHERE published_at IS NULL").get(0);
      host.start(pipeline);
      return takeOver(scenario, Integer.parseInt(unmarked));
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

  String takeOver(Scenario scenario, int most) throws Exception {
    mostRepeats = most;

    scenario.awaitArrival();
    return "at most %d events come twice".formatted(most);
  }
}
