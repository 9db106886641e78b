package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.failure.WorkerLog.TASK_STARTED;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ConnectorTasks;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Something that an operator does, on purpose or by mistake. */
enum OperatorFault implements Fault {
  PAUSED("Connector paused and resumed") {
    @Override
    public String strike(Scenario scenario) {
      ConnectRest rest = scenario.pipeline().rest();
      rest.pause(CONNECTOR);
      awaitState(scenario, "PAUSED");
      scenario.awaitCommits(MEANWHILE);
      rest.resume(CONNECTOR);
      awaitState(scenario, "RUNNING");
      return "it was PAUSED";
    }
  },

  STOPPED("Connector stopped and resumed") {
    @Override
    public String strike(Scenario scenario) {
      scenario.pipeline().stopConnector();
      scenario.awaitCommits(MEANWHILE);
      scenario.pipeline().rest().resume(CONNECTOR);
      awaitState(scenario, "RUNNING");
      return "it was STOPPED, without a task";
    }
  },

  RECONFIGURED("Configuration of the connector changed") {
    @Override
    public String strike(Scenario scenario) {
      ConnectRest rest = scenario.pipeline().rest();
      ConnectorFile before = ConnectorFile.of(CONNECTOR, rest.config(CONNECTOR));
      WorkerLog log = new WorkerLog(scenario.pipeline());
      long starts = log.count(TASK_STARTED);
      long tasks = new ConnectorTasks(scenario.pipeline()).count();
      // The same configuration again would change nothing, and start nothing.
      rest.put(before.with("max.batch.size", "41"));
      log.await(TASK_STARTED, starts + tasks);
      scenario.awaitCommits(MEANWHILE);
      rest.put(before);
      log.await(TASK_STARTED, starts + 2 * tasks);
      return "the tasks were started anew for each of two configurations";
    }
  },

  TASK_RESTARTED("Task restarted 10 times") {
    @Override
    public String strike(Scenario scenario) {
      return restartTask(scenario, 10);
    }
  },

  TASK_RESTARTED_OFTEN("Task restarted 50 times") {
    @Override
    public String strike(Scenario scenario) {
      return restartTask(scenario, 50);
    }
  },

  RIGHTS_REVOKED("Connector's role without REPLICATION") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcPipeline pipeline = scenario.pipeline();
      pipeline.awaitStreaming();
      pipeline.run("ALTER ROLE %s NOREPLICATION".formatted(CdcPipeline.RELAY), DROP_CONNECTION);
      pipeline.awaitStatus("problem LIKE '%lacks REPLICATION%from the table%'");
      scenario.awaitCommits(MEANWHILE);
      scenario.awaitArrival();
      assertThat(pipeline.rest().status(CONNECTOR).running()).isTrue();
      pipeline.run("ALTER ROLE %s REPLICATION".formatted(CdcPipeline.RELAY));
      pipeline.awaitStatus("problem IS NULL");
      pipeline.awaitStreaming();
      return "events arrived from the table until the privilege was back";
    }
  },

  PASSWORD_CHANGED("Password of the connector's role changed") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      CdcPipeline pipeline = scenario.pipeline();
      String password = UUID.randomUUID().toString();
      pipeline.run("ALTER ROLE %s PASSWORD '%s'".formatted(CdcPipeline.RELAY, password));
      scenario.awaitArrival(); // the open connection goes on
      pipeline.run(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '%s'"
              .formatted(CdcPipeline.RELAY));
      Wait.require(
          "the task to fail",
          CdcPipeline.GENEROUS,
          () -> pipeline.rest().status(CONNECTOR).failed());
      String trace = pipeline.rest().status(CONNECTOR).traces();
      assertThat(trace).contains("password authentication failed").doesNotContain(password);

      Files.writeString(secret(pipeline), password);
      pipeline.rest().restart(CONNECTOR);
      awaitState(scenario, "RUNNING");
      return "the task failed with \"password authentication failed\"";
    }
  };

  private static final String DROP_CONNECTION =
      "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE active";
  private static final int MEANWHILE = 200;

  private final String title;

  OperatorFault(String title) {
    this.title = title;
  }

  @Override
  public String title() {
    return title;
  }

  private static String restartTask(Scenario scenario, int times) {
    WorkerLog log = new WorkerLog(scenario.pipeline());
    long starts = log.count(TASK_STARTED);
    ConnectorTasks tasks = new ConnectorTasks(scenario.pipeline());
    for (int restart = 1; restart <= times; restart++) {
      scenario.pipeline().rest().restartTask(CONNECTOR, tasks.reader());
      log.await(TASK_STARTED, starts + restart);
    }
    return "the worker has started the task %d times".formatted(log.count(TASK_STARTED) - starts);
  }

  private static Path secret(CdcPipeline pipeline) {
    return pipeline.stack().secretsFolder().resolve("db-password");
  }

  private static void awaitState(Scenario scenario, String state) {
    Wait.require(
        "state " + state,
        CdcPipeline.GENEROUS,
        () -> {
          var status = scenario.pipeline().rest().status(CONNECTOR);
          return status.state().equals(state) && status.allTasksAre(state);
        });
  }
}
