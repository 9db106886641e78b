package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ConnectorTasks;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** A process that dies or a network that is cut. */
enum ServerFault implements Fault {
  WORKER_KILLED("Connect worker killed") {
    @Override
    public String strike(Scenario scenario) {
      ConnectWorker worker =
          scenario.pipeline().stack().connect().ownerOfTask(CdcPipeline.CONNECTOR);
      long pid = worker.pid();
      WorkerLog log = new WorkerLog(scenario.pipeline());
      long starts = log.count(WorkerLog.TASK_STARTED);
      worker.kill();
      assertThat(ProcessHandle.of(pid)).isEmpty();
      scenario.awaitCommits(MEANWHILE);
      worker.start();
      log.await(WorkerLog.TASK_STARTED, starts + 1);
      return "worker %d is gone, %d runs".formatted(pid, worker.pid());
    }
  },

  BROKER_KILLED("Kafka broker killed") {
    @Override
    public String strike(Scenario scenario) {
      KafkaBroker broker = scenario.pipeline().stack().broker();
      long pid = broker.pid();
      broker.kill();
      assertThat(ProcessHandle.of(pid)).isEmpty();
      scenario.awaitCommits(MEANWHILE);
      broker.start();
      return "broker %d is gone, %d runs".formatted(pid, broker.pid());
    }
  },

  POSTGRES_KILLED("PostgreSQL killed") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      PostgresServer postgres = scenario.pipeline().stack().postgres();
      long recoveries = recoveries(postgres);
      long pid = postgres.pid();
      postgres.kill();
      assertThat(ProcessHandle.of(pid)).isEmpty();
      postgres.start();
      assertThat(recoveries(postgres)).isEqualTo(recoveries + 1);
      return "server %d is gone, crash recovery number %d".formatted(pid, recoveries + 1);
    }
  },

  POSTGRES_RESTARTED("PostgreSQL restarted") {
    @Override
    public String strike(Scenario scenario) {
      PostgresServer postgres = scenario.pipeline().stack().postgres();
      long pid = postgres.pid();
      postgres.stop();
      assertThat(ProcessHandle.of(pid)).isEmpty();
      postgres.start();
      return "server %d ended, %d runs".formatted(pid, postgres.pid());
    }
  },

  DATABASE_CUT("Network cut between worker and PostgreSQL") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      int cut = cut(scenario, scenario.pipeline().stack().databaseProxy());
      return "%d connections were reset".formatted(cut);
    }
  },

  DATABASE_LONG_AWAY("PostgreSQL out of reach for longer than one attempt") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      return keepAway(scenario, () -> {});
    }
  },

  DATABASE_AWAY_AT_START("PostgreSQL out of reach when the task starts") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      return keepAway(
          scenario, () -> scenario.pipeline().rest().restartTasks(CdcPipeline.CONNECTOR));
    }
  },

  BROKER_CUT("Network cut between worker and Kafka") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      int cut = cut(scenario, scenario.pipeline().stack().brokerProxy());
      return "%d connections were reset".formatted(cut);
    }
  },

  DATABASE_STALLED("Network hangs between worker and PostgreSQL") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      return stall(scenario, scenario.pipeline().stack().databaseProxy());
    }
  },

  BROKER_STALLED("Network hangs between worker and Kafka") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      return stall(scenario, scenario.pipeline().stack().brokerProxy());
    }
  };

  /** Events that are committed while something is down. */
  private static final int MEANWHILE = 200;

  private final String title;

  ServerFault(String title) {
    this.title = title;
  }

  @Override
  public String title() {
    return title;
  }

  private static String keepAway(Scenario scenario, Runnable meanwhile) throws Exception {
    TcpProxy proxy = scenario.pipeline().stack().databaseProxy();
    long before = proxy.refused();
    int attempts = 4 * new ConnectorTasks(scenario.pipeline()).count();
    proxy.cut();
    try {
      meanwhile.run();
      Wait.require(
          "several attempts", CdcPipeline.GENEROUS, () -> proxy.refused() >= before + attempts);
      assertThat(scenario.pipeline().rest().status(CdcPipeline.CONNECTOR).failed()).isFalse();
    } finally {
      proxy.restore();
    }
    scenario.awaitArrival();
    return "%d connections were refused".formatted(proxy.refused() - before);
  }

  private static int cut(Scenario scenario, TcpProxy proxy) {
    // The connector may just be waiting for its next attempt after an earlier fault.
    Wait.require("a connection", CdcPipeline.GENEROUS, () -> proxy.connections() > 0);
    int cut = proxy.cut();
    try {
      assertThat(cut).as("connections that were reset").isPositive();
      scenario.awaitCommits(MEANWHILE);
      return cut;
    } finally {
      proxy.restore();
    }
  }

  /** What was on its way has arrived when the records stay the same over more commits. */
  private static String stall(Scenario scenario, TcpProxy proxy) {
    proxy.stall();
    try {
      Wait.require(
          "the flow to end",
          CdcPipeline.GENEROUS,
          () -> {
            int before = scenario.arrived();
            scenario.awaitCommits(MEANWHILE);
            return scenario.arrived() == before;
          });
      return "nothing arrived while %d events were committed".formatted(MEANWHILE);
    } finally {
      proxy.restore();
    }
  }

  private static long recoveries(PostgresServer postgres) {
    return WorkerLog.count(postgres.logFile(), "was not properly shut down");
  }
}
