package org.outboxconnect.monitor.internal.connect;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;

/**
 * Checks whether the worker of a running task is alive. The tasks of a killed worker stay RUNNING
 * in the status topic until the group reassigns them, which takes up to {@code
 * scheduled.rebalance.max.delay.ms}, five minutes by default. This class therefore queries the
 * worker directly.
 *
 * <p>A worker that does not respond counts as dead only if it is in the monitor's configuration or
 * has responded before. Any other worker may be alive, but advertise an address that the monitor
 * cannot reach. Not thread-safe.
 */
final class WorkerLiveness {

  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final int MOST = 256;

  private final RestClient rest;
  private final Set<String> reachable = new LinkedHashSet<>();

  WorkerLiveness(RestClient rest) {
    this.rest = rest;
  }

  /** Returns the tasks, with RUNNING replaced by UNKNOWN if the worker does not respond. */
  List<Task> checked(List<Task> tasks, TimeLeft time) {
    Map<String, Boolean> silent = new HashMap<>();
    List<Task> checked = new ArrayList<>();
    for (Task task : tasks) {
      boolean isOrphaned =
          task.state().equals(ConnectSample.RUNNING)
              && silent.computeIfAbsent(
                  task.worker(), worker -> isSilent(worker, time.atMost(PATIENCE)));
      checked.add(isOrphaned ? new Task(task.id(), ConnectSample.UNKNOWN, task.worker()) : task);
    }
    return checked;
  }

  private boolean isSilent(String worker, TimeLeft time) {
    if (time.isOver()) {
      return false; // No time is left to ask the worker, so nothing shows that it is dead.
    }
    if (rest.answers(worker, time)) {
      remember(worker);
      return false;
    }
    return reachable.contains(worker) || rest.knows(worker);
  }

  private void remember(String worker) {
    if (reachable.size() >= MOST) {
      // Empty the set, so that it cannot grow without limit if worker addresses keep changing.
      reachable.clear();
    }
    reachable.add(worker);
  }
}
