package org.outboxconnect.operations.internal.doctor;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.MemberDescription;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.TaskRole;
import org.outboxconnect.operations.internal.cli.Context;

/** Checks that another Connect worker can take over from the one that runs a relay. */
record WorkerChecks(Context context, Report report) {

  private static final String GUIDE = "docs/operations/failover.md#the-standby-task";

  /** Warns if the Connect cluster has only one worker. */
  void count(Connector connector) throws ExecutionException, InterruptedException {
    OptionalInt workers = groupSize(connector.worker());
    if (workers.isEmpty()) {
      report.unchecked(
          "The number of workers",
          "it needs Describe on their group, and their default client.id.");
    } else if (workers.getAsInt() == 1) {
      report.warn(
          "one-worker",
          "Kafka Connect",
          "The cluster has one worker",
          "Delivery stops while it is down",
          ProductionChecks.step(3));
    }
  }

  /**
   * Reports a connector whose reader and standby run on the same worker. That is only advice unless
   * the cluster is known to have another worker.
   *
   * @param all the cluster's connectors, whose tasks can show another worker
   * @param hasKafka whether the brokers can be asked for the workers' group
   */
  void placement(Connector connector, List<Connector> all, boolean hasKafka)
      throws InterruptedException {
    List<String> workers = runningOn(connector);
    if (!connector.hasStandby() || workers.size() != 2 || !workers.get(0).equals(workers.get(1))) {
      return;
    }
    String worker = workers.get(0);
    String subject = Relay.subject(connector);
    String problem = "The reader and its standby both run on worker [%s]".formatted(worker);
    if (hasOtherWorker(worker, all, hasKafka)) {
      report.warn(
          "tasks-on-one-worker",
          subject,
          problem,
          "If that worker fails, events wait until Connect reassigns the tasks",
          "stop the connector with %s, and resume it with %s while the two least busy workers run equally many tasks (%s)"
              .formatted(
                  context.connect().curl("PUT", connector.name(), "/stop"),
                  context.connect().curl("PUT", connector.name(), "/resume"),
                  GUIDE));
    } else {
      report.advise(
          "tasks-on-one-worker",
          "%s: %s, and no other worker is known. That does no harm, but the standby fails with the reader. [Hint: for a fast takeover, start a second worker (%s)]"
              .formatted(subject, problem, GUIDE));
    }
  }

  /** Says which task reads, and warns if no other task could take its place. */
  void roles(Connector connector, Map<Integer, TaskRole> roles) {
    String subject = Relay.subject(connector);
    for (Task task : connector.tasks()) {
      if (roles.get(task.id()) == TaskRole.READER) {
        context
            .output()
            .message(
                "Task %d of %s reads, on worker [%s]."
                    .formatted(task.id(), subject, task.worker()));
      }
    }
    if (roles.containsValue(TaskRole.READER) && !roles.containsValue(TaskRole.STANDBY)) {
      report.advise(
          "no-standby-task",
          "%s: The standby task is not connected, so nothing would take over from the reader. [Hint: start any worker that is down; Connect returns its task after scheduled.rebalance.max.delay.ms (%s)]"
              .formatted(subject, GUIDE));
    }
  }

  private static List<String> runningOn(Connector connector) {
    return connector.tasks().stream()
        .filter(task -> task.state().equals(ConnectSample.RUNNING))
        .map(Task::worker)
        .toList();
  }

  private boolean hasOtherWorker(String worker, List<Connector> all, boolean hasKafka)
      throws InterruptedException {
    boolean isListed =
        all.stream()
            .anyMatch(each ->
                (each.ownState().equals(ConnectSample.RUNNING) && !each.worker().equals(worker))
                    || !runningOn(each).stream().allMatch(worker::equals));
    try {
      return isListed || (hasKafka && groupSize(worker).orElse(1) > 1);
    } catch (ExecutionException unknown) {
      return false; // The advice says that no other worker is known.
    }
  }

  /**
   * Counts the workers of a cluster. Connect's REST API does not list them, so this method counts
   * the members of the Kafka group that they form. To find that group, it looks for a member with
   * the default client ID of the given worker. The result is empty if there is no such member.
   */
  private OptionalInt groupSize(String worker) throws ExecutionException, InterruptedException {
    Admin admin = context.kafka().admin();
    List<String> groups =
        admin.listGroups().valid().get().stream()
            .filter(group -> group.protocol().equals("connect"))
            .map(GroupListing::groupId)
            .toList();
    for (var answer : admin.describeClassicGroups(groups).describedGroups().values()) {
      List<String> members;
      try {
        members = answer.get().members().stream().map(MemberDescription::clientId).toList();
      } catch (ExecutionException hidden) {
        continue; // Skip a group that cannot be described.
      }
      if (members.contains("connect-" + worker)) {
        return OptionalInt.of(members.size());
      }
    }
    return OptionalInt.empty();
  }
}
