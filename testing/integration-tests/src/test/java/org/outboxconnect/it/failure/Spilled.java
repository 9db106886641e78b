package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.SpillCommand;
import org.outboxconnect.it.cdc.SpillGate;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The slot is spilled while the connector is away, and a process dies. */
enum Spilled implements Fault {
  FROM_PAUSED_CONNECTOR("Slot taken from a paused connector") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      pipeline.rest().pause(CONNECTOR);
      Wait.require(
          "the task to pause",
          GENEROUS,
          () -> pipeline.rest().status(CONNECTOR).tasks().get(0).state().equals("PAUSED"));
      for (int run = 0; run < 2; run++) {
        scenario.awaitCommits(MEANWHILE);
        assertThat(SpillCommand.takeSlot(pipeline, CdcPipeline.RELAY)).isPositive();
      }
    }
  },

  COMMAND_KILLED("Spill killed between commit and confirmation") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      pipeline.stopConnector();
      for (int run = 0; run < 2; run++) { // the second run follows a kill, as the connector does
        scenario.awaitCommits(MEANWHILE);
        try (SpillGate gate = new SpillGate(pipeline);
            SpillCommand command = SpillCommand.start(pipeline, "")) {
          gate.killBeforeConfirmation(command);
        }
      }
    }
  },

  POSTGRES_KILLED_DURING("PostgreSQL killed during a spill") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      stopAndSpill(scenario);
      scenario.awaitCommits(MEANWHILE);
      try (SpillGate gate = new SpillGate(pipeline);
          SpillCommand command = SpillCommand.start(pipeline, "")) {
        gate.awaitArrival(command);
        ServerFault.POSTGRES_KILLED.strike(scenario);
      }
      assertThat(SpillCommand.spill(pipeline)).isPositive();
    }
  },

  /** The slot goes back to its last saved position. */
  POSTGRES_KILLED_AFTER("PostgreSQL killed after a spill") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      stopAndSpill(scenario);
      ServerFault.POSTGRES_KILLED.strike(scenario);
    }
  },

  /** A row lock stops the relay between Kafka's acknowledgement and the deletion of that row. */
  WORKER_KILLED("Connect worker killed while it sends spilled events") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      stopAndSpill(scenario);
      try (Connection locker = pipeline.superuser();
          Statement statement = locker.createStatement()) {
        locker.setAutoCommit(false);
        statement.execute(
            "SELECT FROM outbox_held WHERE place = (SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY place) FROM outbox_held) FOR KEY SHARE");
        pipeline.rest().resume(CONNECTOR);
        Parked.awaitBlockedRelay(pipeline);
        pipeline.stack().connect().worker(0).kill();
      }
      pipeline.stack().connect().worker(0).start();
    }
  },

  FAILOVER("Failover after a spill") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      PostgresServer standby = Parked.synchronousStandby(pipeline);
      stopAndSpill(scenario);
      pipeline.stack().postgres().kill();
      Parked.failOver(pipeline.stack().postgres(), standby);
    }
  };

  private static final int MEANWHILE = 200;

  private final String title;

  Spilled(String title) {
    this.title = title;
  }

  /** Failover slots need PostgreSQL 17. */
  static List<Fault> all(int major) {
    List<Fault> all = new ArrayList<>(List.of(values()));
    all.removeIf(fault -> fault == FAILOVER && major < 17);
    return all;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public String strike(Scenario scenario) throws Exception {
    CdcPipeline pipeline = scenario.pipeline();
    long before = lastPlace(pipeline);
    spill(scenario, pipeline);
    List<String> rows =
        pipeline.texts(
            "SELECT event_id FROM outbox_held WHERE outbox_table = 'outbox'::regclass AND event_id <> '00000000-0000-0000-0000-000000000000'");
    assertThat(rows).doesNotHaveDuplicates();
    pipeline.rest().resume(CONNECTOR);
    SpillCommand.awaitDrained(pipeline);
    return "%d changes were spilled".formatted(lastPlace(pipeline) - before);
  }

  private static long lastPlace(CdcPipeline pipeline) throws SQLException {
    return Long.parseLong(
        pipeline.texts("SELECT last_place FROM outbox_spills WHERE slot_name = 'outbox'").get(0));
  }

  abstract void spill(Scenario scenario, CdcPipeline pipeline) throws Exception;

  private static void stopAndSpill(Scenario scenario) throws Exception {
    scenario.pipeline().stopConnector();
    scenario.awaitCommits(MEANWHILE);
    assertThat(SpillCommand.spill(scenario.pipeline())).isPositive();
  }
}
