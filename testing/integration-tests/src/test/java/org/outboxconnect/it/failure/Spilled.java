package org.outboxconnect.it.failure;

import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.SpillCommand;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** A spill drops the slot while the connector is away, and a process dies. */
enum Spilled implements Fault {
  FROM_PAUSED_CONNECTOR("Slot taken from a paused connector") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      pipeline.rest().pause(CONNECTOR);
      Wait.require(
          "the tasks to pause",
          GENEROUS,
          () -> pipeline.rest().status(CONNECTOR).allTasksAre("PAUSED"));
      scenario.awaitCommits(MEANWHILE);
      SpillCommand.spill(pipeline, CdcPipeline.RELAY);
    }
  },

  POSTGRES_KILLED_AFTER("PostgreSQL killed after a spill") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      stopAndSpill(scenario);
      ServerFault.POSTGRES_KILLED.strike(scenario);
    }
  },

  /** A row lock keeps the relay from settling a row that Kafka has acknowledged. */
  WORKER_KILLED("Connect worker killed while it sends events from the table") {
    @Override
    void spill(Scenario scenario, CdcPipeline pipeline) throws Exception {
      stopAndSpill(scenario);
      try (Connection locker = pipeline.superuser();
          Statement statement = locker.createStatement()) {
        locker.setAutoCommit(false);
        statement.execute(
            "SELECT FROM outbox WHERE position = (SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY position) FROM outbox WHERE published_at IS NULL) FOR SHARE");
        int arrived = scenario.arrived();
        pipeline.rest().resume(CONNECTOR);
        Wait.require(
            "events from the table", GENEROUS, () -> scenario.arrived() > arrived + MEANWHILE / 2);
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
    spill(scenario, pipeline);
    String pending = scenario.operator().status("pending_rows");
    pipeline.rest().resume(CONNECTOR);
    scenario.awaitArrival();
    pipeline.awaitStreaming();
    return "%s events waited in the table, and the slot is back".formatted(pending);
  }

  abstract void spill(Scenario scenario, CdcPipeline pipeline) throws Exception;

  private static void stopAndSpill(Scenario scenario) throws Exception {
    scenario.pipeline().stopConnector();
    scenario.awaitCommits(MEANWHILE);
    SpillCommand.spill(scenario.pipeline(), CdcPipeline.RELAY);
  }
}
