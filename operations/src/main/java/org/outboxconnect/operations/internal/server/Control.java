package org.outboxconnect.operations.internal.server;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Traces;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;

/** Lets an {@code outboxctl} command stop and resume connectors, and wait for conditions. */
public record Control(Context context, Duration timeout) {

  /** Waits until a condition is true. Returns false if the timeout expires first. */
  public boolean await(Callable<Boolean> condition) throws Exception {
    long start = System.nanoTime();
    boolean announced = false;
    while (!condition.call()) {
      if (!announced && System.nanoTime() - start > Duration.ofSeconds(5).toNanos()) {
        announced = true;
        context
            .output()
            .message(
                "Waiting for the connector, for up to %s (--timeout). This can take a few heartbeats."
                    .formatted(Times.format(timeout)));
      }
      if (System.nanoTime() - start > timeout.toNanos()) {
        return false;
      }
      Thread.sleep(200);
    }
    return true;
  }

  /** The current status of a connector, usually without its settings. */
  public Connector status(String name) {
    return context.connect().status(name);
  }

  /**
   * Returns the status of a connector. If its state is FAILED, this method first waits up to {@code
   * patience} for the state to change. The reason is that, after a restart, Connect keeps reporting
   * the old failure until a new task has started.
   */
  public Connector statusAfterRestart(String name, Duration patience) throws Exception {
    Connector status = status(name);
    if (!status.state().equals("FAILED")) {
      return status;
    }
    new Control(context, patience).await(() -> !status(name).state().equals("FAILED"));
    return status(name);
  }

  /** Restarts the failed tasks of a connector, and waits briefly until Connect reports that. */
  public void restartIfFailed(String name) throws Exception {
    if (status(name).state().equals("FAILED")) {
      String path = ConnectorModel.path(name) + "/restart?includeTasks=true&onlyFailed=true";
      context.connect().call("POST", path, null);
      statusAfterRestart(name, Duration.ofSeconds(30));
    }
  }

  /**
   * Refuses to change or stop a connector that delivers while Kafka denies a transactional ID to
   * its other task. An exactly-once worker starts new tasks only after it has fenced the IDs of all
   * earlier ones, so none would start, even with {@code tasks.max=1}.
   */
  public static void requireFenceable(Connector connector) {
    if (connector.hasRunningTask()
        && connector.traces().contains("TransactionalIdAuthorizationException")) {
      throw CommandException.refused(
          "Connector [%s] would stop delivering, because Kafka denies the transactional ID of one of its tasks"
              .formatted(connector),
          "allow the workers WRITE and DESCRIBE on the transactional IDs with the prefix GROUP_ID-%s-, restart the failed task, and repeat this command"
              .formatted(connector));
    }
  }

  /** Stops a connector and waits until its tasks have ended. */
  public void stop(String name) throws Exception {
    if (!await(() -> !deliversUnassigned(status(name)))) {
      throw CommandException.refused(
          "Connector [%s] was not stopped, because it is UNASSIGNED and could not be resumed. One of its tasks still runs"
              .formatted(name),
          "start any worker that is down, or wait for scheduled.rebalance.max.delay.ms, and repeat this command");
    }
    context.connect().call("PUT", ConnectorModel.path(name) + "/stop", null);
    await(() -> isStopped(name));
    requireStopped(name);
  }

  /**
   * Throws a {@link CommandException} unless the connector is stopped. The check is needed even
   * after {@link #stop}, because another program, such as the Strimzi operator, can restart the
   * connector.
   */
  public void requireStopped(String name) {
    if (!isStopped(name)) {
      throw CommandException.refused(
          "Connector [%s] does not stay stopped".formatted(name),
          "the Strimzi operator undoes a stop through the REST API: set spec.state: stopped in the KafkaConnector, run this command again, and then set spec.state: running");
    }
  }

  /** Whether a task runs, but no worker runs the connector, which alone can create new tasks. */
  private static boolean deliversUnassigned(Connector connector) {
    return connector.ownState().equals("UNASSIGNED") && connector.state().equals("RUNNING");
  }

  private boolean isStopped(String name) {
    Connector connector = status(name);
    return connector.state().equals("STOPPED") && connector.tasks().isEmpty();
  }

  /** Deletes the offsets of a stopped connector. */
  public void deleteOffsets(String name) throws Exception {
    String path = ConnectorModel.path(name) + "/offsets";
    // Retry the deletion, because the worker can reject it shortly after the stop. Stopping a
    // connector writes an empty task list to Connect's config topic, and the worker accepts the
    // deletion only after it has read that list.
    boolean deleted =
        await(() -> {
          requireStopped(name);
          return context.connect().send("DELETE", path, null).status() / 100 == 2;
        });
    if (!deleted) {
      context.connect().call("DELETE", path, null);
    }
  }

  /** Resumes a stopped or paused connector. */
  public void resume(String name) {
    context.connect().call("PUT", ConnectorModel.path(name) + "/resume", null);
  }

  /**
   * Resumes a connector whose settings may have just changed, and waits until it runs. The worker
   * can miss that request while it restarts the connector with those settings. It then ignores
   * further ones, because its target state is unchanged, so this method stops the connector again
   * first.
   */
  public void resumeAndAwait(String name) throws Exception {
    Control briefly = new Control(context, Duration.ofSeconds(3));
    resume(name);
    await(() -> {
      if (briefly.await(() -> status(name).state().matches("RUNNING|FAILED"))) {
        return true;
      } else if (status(name).state().equals("STOPPED")) {
        stop(name);
        resume(name);
      }
      return false;
    });
    Connector status = status(name);
    if (!status.state().equals("RUNNING")) {
      throw notRunning(status);
    }
  }

  /**
   * Returns the error to report for a connector that is not running. If the connector has failed,
   * the message includes the most useful line of its stack trace.
   */
  public CommandException notRunning(Connector connector) {
    if (connector.state().matches("STOPPED|PAUSED")) {
      return CommandException.refused(
          "Connector [%s] is %s, so it delivers no events"
              .formatted(connector.name(), connector.state()),
          "resume it with %s, or set spec.state: running under Strimzi"
              .formatted(context.connect().curl("PUT", connector.name(), "/resume")));
    }
    Hinted cause =
        Hinted.parse(Traces.cause(connector.traces())).orHint("run " + outboxctl("doctor"));
    return CommandException.refused(
        "Connector [%s] is %s%s"
            .formatted(
                connector.name(),
                connector.state(),
                cause.problem().isEmpty() ? "" : ": " + cause.problem()),
        cause.hint());
  }
}
