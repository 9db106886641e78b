package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.outboxconnect.it.cdc.CdcRoad;
import org.outboxconnect.it.cdc.ReadmeCommands;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;

/** One relay takes over from the other, by the commands of docs/operations/switching-relays.md. */
abstract sealed class RelayChange implements Fault {

  static final String POLLING = "outbox-polling";

  private static final String PAGE = "switching-relays.md";

  /** Events that are committed while both relays see them, or neither runs. */
  private static final int MEANWHILE = 500;

  private int mostRepeats;

  /** How many events can have come twice because of the change, once it has been made. */
  int mostRepeats() {
    return mostRepeats;
  }

  static final class ToCdc extends RelayChange {
    @Override
    public String title() {
      return "Polling relay replaced by CDC";
    }

    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcRoad road = scenario.road();
      List<String> commands = ReadmeCommands.of(PAGE, "## From polling to CDC");
      assertThat(commands).hasSize(3);
      int before = scenario.committed();
      ReadmeCommands.run(road, commands.get(0));
      scenario.awaitCommits(MEANWHILE);
      ReadmeCommands.run(road, commands.get(1));
      end(road, POLLING);
      ReadmeCommands.run(road, commands.get(2));
      return takeOver(scenario, "outbox-cdc.json", scenario.committed() - before);
    }
  }

  static final class ToPolling extends RelayChange {
    @Override
    public String title() {
      return "CDC replaced by the polling relay";
    }

    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcRoad road = scenario.road();
      end(road, CdcRoad.CONNECTOR);
      scenario.awaitCommits(MEANWHILE);
      ReadmeCommands.run(road, ReadmeCommands.of(PAGE, "## From CDC to polling").get(0));
      assertThat(road.texts("SELECT 1 FROM outbox WHERE position < 0"))
          .as("copied events")
          .isNotEmpty();
      String unmarked = road.texts("SELECT count(*) FROM outbox WHERE published_at IS NULL").get(0);
      return takeOver(scenario, "outbox-polling.json", Integer.parseInt(unmarked));
    }
  }

  private static void end(CdcRoad road, String connector) {
    road.rest().stop(connector);
    Wait.require(
        "the end of " + connector,
        CdcRoad.GENEROUS,
        () -> {
          ConnectorStatus status = road.rest().status(connector);
          return status.state().equals("STOPPED") && status.tasks().isEmpty();
        });
    road.rest().deleteOffsets(connector);
    road.rest().delete(connector);
  }

  String takeOver(Scenario scenario, String file, int most) throws Exception {
    mostRepeats = most;
    scenario.road().create(scenario.road().packagedConnector(file));
    scenario.awaitArrival();
    return "%s has taken over, at most %d events come twice".formatted(file, most);
  }
}
