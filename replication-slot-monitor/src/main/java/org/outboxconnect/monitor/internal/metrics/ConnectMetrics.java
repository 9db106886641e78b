package org.outboxconnect.monitor.internal.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.TaskRole;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;

/** Metrics about connectors and their tasks. */
final class ConnectMetrics {

  private static final String UNKNOWN = "unknown";
  private static final List<String> TASK_STATES =
      List.of("running", "failed", "paused", "unassigned", "restarting", "destroyed", UNKNOWN);
  private static final List<String> CONNECTOR_STATES =
      Stream.concat(TASK_STATES.stream(), Stream.of("stopped")).toList();

  static final Group<ConnectorStatus> CONNECTORS =
      new Group<ConnectorStatus>(
              List.of("connect_cluster", "connector"),
              connector -> List.of(connector.cluster(), connector.connector()),
              connector -> false)
          .lasting(
              "outbox_connector_probe_success",
              null,
              "Whether Kafka Connect reported the connector at the last poll",
              connector -> Numbers.flag(connector.sample().value().isPresent()))
          .states(
              "outbox_connector_state",
              "State of the connector in Kafka Connect. Running does not prove that events are published",
              CONNECTOR_STATES,
              connector ->
                  connector
                      .sample()
                      .value()
                      .map(sample -> state(sample.state(), CONNECTOR_STATES))
                      .orElse(UNKNOWN))
          .lastingCounter(
              "outbox_connector_task_restarts_total",
              "Task restarts that the monitor has requested. Tasks that it restarts together count once",
              ConnectorStatus::restarts);

  static final Group<Task> TASKS =
      new Group<Task>(
              List.of("connect_cluster", "connector", "task"),
              task ->
                  List.of(
                      task.connector().cluster(),
                      task.connector().connector(),
                      Integer.toString(task.task().id())),
              task -> false)
          .states(
              "outbox_connector_task_state",
              "State of a task in Kafka Connect; absent while Connect does not respond",
              TASK_STATES,
              task -> state(task.task().state(), TASK_STATES))
          .gauge(
              "outbox_connector_task_reading",
              null,
              "1 for the CDC task that reads, and 0 for its standby; absent if the connector has no standby, or the task is not connected",
              task -> reading(task.task().role()));

  /** A task of a connector. */
  record Task(ConnectorStatus connector, ConnectSample.Task task) {

    static List<Task> of(MonitorStatus status) {
      List<Task> tasks = new ArrayList<>();
      for (ConnectorStatus connector : status.connectors()) {
        connector
            .sample()
            .value()
            .ifPresent(
                sample -> sample.tasks().forEach(task -> tasks.add(new Task(connector, task))));
      }
      return tasks;
    }
  }

  private ConnectMetrics() {}

  private static @Nullable Number reading(@Nullable TaskRole role) {
    return role == null ? null : Numbers.flag(role == TaskRole.READER);
  }

  /**
   * Converts a state that Connect reports to a label value. A state that is not in the list, such
   * as a state of a later Connect version, becomes {@code unknown}, so that the label has a fixed
   * set of values.
   */
  private static String state(String told, List<String> states) {
    String state = told.toLowerCase(Locale.ROOT);
    return states.contains(state) ? state : UNKNOWN;
  }
}
