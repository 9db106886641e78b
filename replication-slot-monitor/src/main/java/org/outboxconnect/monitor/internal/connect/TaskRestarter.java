package org.outboxconnect.monitor.internal.connect;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Restart;

/**
 * Restarts the failed tasks of one Kafka Connect cluster, with exponential backoff and a limit on
 * consecutive attempts.
 *
 * <p>A task is never restarted if its slot is lost, missing or ahead of the connector's offsets. If
 * such a task were restarted, it would resume at a later LSN and silently skip events. The task is
 * left failed instead, so that operators can see the problem.
 *
 * <p>Not thread-safe, except for {@link #restarts}.
 */
final class TaskRestarter {

  private static final Logger LOG = System.getLogger(TaskRestarter.class.getName());

  private final Restart policy;
  private final RestClient rest;
  private final Map<TaskId, RestartPlan> plans = new HashMap<>();
  private final Map<String, String> objections = new HashMap<>();
  private final Map<String, Long> restarts = new ConcurrentHashMap<>();

  private record TaskId(String connector, int task) {}

  TaskRestarter(Restart policy, RestClient rest) {
    this.policy = policy;
    this.rest = rest;
  }

  /**
   * Returns how many restarts of this connector's tasks Kafka Connect has accepted since the
   * monitor started. Tasks that are restarted in the same poll count once, because a reader and its
   * standby usually fail for the same reason.
   */
  long restarts(String connector) {
    return restarts.getOrDefault(connector, 0L);
  }

  /**
   * Restarts each failed task of a connector, provided that the task's backoff has elapsed.
   *
   * @param sample the state of the connector and its tasks at the latest poll
   * @param objection the reason why the connector's tasks must not be restarted; empty if restarts
   *     are allowed
   * @param now the current time by the monitor's clock
   */
  void consider(ConnectSample sample, Optional<String> objection, Instant now) {
    boolean failed = sample.tasks().stream().anyMatch(Task::isFailed);
    if (failed && objection.isPresent()) {
      refuse(sample.connector(), objection.get());
      return;
    }
    objections.remove(sample.connector());
    boolean restarted = false;
    for (Task task : sample.tasks()) {
      restarted |= restartIfDue(new TaskId(sample.connector(), task.id()), task, now);
    }
    if (restarted) {
      restarts.merge(sample.connector(), 1L, Long::sum);
    }
  }

  private void refuse(String connector, String objection) {
    if (!objection.equals(objections.put(connector, objection))) {
      LOG.log(
          Level.WARNING,
          "Not restarting the failed task of connector [{0}], because it could skip events: {1}",
          connector,
          objection);
    }
  }

  /** Returns whether Kafka Connect has accepted a restart of the task. */
  private boolean restartIfDue(TaskId id, Task task, Instant now) {
    RestartPlan plan = plans.computeIfAbsent(id, first -> new RestartPlan(policy));
    switch (plan.next(task.state(), now)) {
      case RESTART -> {
        return restart(id, plan, now);
      }
      case GIVE_UP ->
          LOG.log(
              Level.WARNING,
              "Task {0} of connector [{1}] failed again after {2} restarts; giving up",
              id.task(),
              id.connector(),
              plan.attempts());
      case WAIT -> {} // The task is running, or no restart is due yet.
    }
    return false;
  }

  private boolean restart(TaskId id, RestartPlan plan, Instant now) {
    String path = ConnectorModel.path(id.connector()) + "/tasks/" + id.task() + "/restart";
    Reading<byte[]> answer = rest.post(path, TimeLeft.of(ConnectorProbe.TIMEOUT));
    if (answer instanceof Reading.Unknown<byte[]> refused) {
      LOG.log(
          Level.WARNING,
          "Cannot restart failed task {0} of connector [{1}]: {2}",
          id.task(),
          id.connector(),
          refused.detail());
      return false;
    }
    plan.restarted(now);
    LOG.log(
        Level.INFO,
        "Restarted failed task {0} of connector [{1}], attempt {2} of {3}",
        id.task(),
        id.connector(),
        plan.attempts(),
        policy.attempts());
    return true;
  }
}
