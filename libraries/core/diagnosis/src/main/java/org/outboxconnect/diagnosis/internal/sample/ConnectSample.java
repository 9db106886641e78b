package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;

/**
 * A slot's connector as Kafka Connect's REST interface shows it. {@code RUNNING} does not prove
 * that events are being published.
 *
 * @param connector its name
 * @param state the state of the connector itself, for example {@code RUNNING}
 * @param tasks its tasks
 * @param committed the offset that Connect has stored; null if unknown. A connector normally
 *     confirms only stored offsets to its slot, so a slot that is ahead of this offset may have
 *     skipped events. The value is also null if the connector's setting {@code lsn.flush.mode} lets
 *     the JDBC driver confirm positions by itself, because the slot can then be ahead without
 *     having skipped anything
 * @param rivals other connectors that name the same slot
 * @param capture the settings that decide what the connector captures; null if they are unknown, or
 *     if the connector's class is neither {@code PostgresConnector} nor {@code
 *     OneTableOutboxSource}
 * @param url the URL of the worker that answered, without a user name or password; null if unknown
 * @param failure why the connector or a task has failed, in a text that contains no event payload;
 *     null if unknown
 * @param gap the possible gap in the stored offset; null if there is none, or the offset is unknown
 */
public record ConnectSample(
    String connector,
    String state,
    List<Task> tasks,
    @Nullable Lsn committed,
    Set<String> rivals,
    @Nullable Capture capture,
    @Nullable String url,
    @Nullable String failure,
    @Nullable PossibleGap gap) {

  /** The state of a connector or task that has failed. */
  public static final String FAILED = "FAILED";

  /** State of a connector or task that Connect has started. */
  public static final String RUNNING = "RUNNING";

  /**
   * The state that the monitor uses instead of {@link #RUNNING} if the task's worker doesn't
   * answer. Connect's own report is not reliable in that case: after a worker has left the cluster,
   * Connect reports that worker's tasks as running until they are given to another worker.
   */
  public static final String UNKNOWN = "UNKNOWN";

  /** Copies the collections. */
  public ConnectSample {
    tasks = List.copyOf(tasks);
    rivals = Set.copyOf(rivals);
  }

  /**
   * One task.
   *
   * @param id its number
   * @param state for example {@code FAILED}
   * @param worker where it runs
   * @param role its role, as the database shows it; null if the connector has no standby, the task
   *     is not connected, or the database was not asked
   */
  public record Task(int id, String state, String worker, @Nullable TaskRole role) {

    /** Creates a task as Kafka Connect reports it, which is without a role. */
    public Task(int id, String state, String worker) {
      this(id, state, worker, null);
    }

    /** Whether the task has failed. */
    public boolean isFailed() {
      return state.equals(FAILED);
    }

    /** Whether Connect reports the task as running although its worker does not respond. */
    public boolean isOrphaned() {
      return state.equals(UNKNOWN);
    }

    private boolean isSaidToRun() {
      return state.equals(RUNNING) || isOrphaned();
    }
  }

  /** Whether the connector or one of its tasks has failed. */
  public boolean hasFailed() {
    return state.equals(FAILED) || tasks.stream().anyMatch(Task::isFailed);
  }

  /** Whether the connector is known to be {@code OneTableOutboxSource}. */
  public boolean startsAtSlot() {
    return capture != null && capture.startsAtSlot();
  }

  /**
   * The running task that holds the reader's lock; empty if there is none, or if the connector has
   * no standby. That task delivers whatever the state of the other task is.
   */
  public Optional<Task> reader() {
    return tasks.stream()
        .filter(task -> task.role() == TaskRole.READER && task.isSaidToRun())
        .findFirst();
  }

  /**
   * Whether Connect reports the tasks that delivery needs as running, correctly or not. That is
   * either the {@link #reader}, or the connector and all its tasks.
   */
  public boolean isSaidToRun() {
    return reader().isPresent()
        || (state.equals(RUNNING)
            && !tasks.isEmpty()
            && tasks.stream().allMatch(Task::isSaidToRun));
  }

  /** Returns a copy whose tasks have the given roles, by their numbers. */
  public ConnectSample withRoles(Map<Integer, TaskRole> roles) {
    List<Task> all =
        tasks.stream()
            .map(task -> new Task(task.id(), task.state(), task.worker(), roles.get(task.id())))
            .toList();
    return new ConnectSample(connector, state, all, committed, rivals, capture, url, failure, gap);
  }

  /** Returns a copy with the given offset, or without one if that is null. */
  public ConnectSample withCommitted(@Nullable Lsn offset) {
    return new ConnectSample(connector, state, tasks, offset, rivals, capture, url, failure, gap);
  }

  /** Returns a copy with the given rivals: other connectors that name the same slot. */
  public ConnectSample withRivals(Set<String> found) {
    return new ConnectSample(connector, state, tasks, committed, found, capture, url, failure, gap);
  }
}
