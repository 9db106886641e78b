package org.outboxconnect.monitor.connect;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.ConnectSample.Task;

/**
 * Whether the worker of a running task is there at all. Tasks of a worker that was killed stay
 * RUNNING in the status topic until the group gives them to another, which takes up to {@code
 * scheduled.rebalance.max.delay.ms}, five minutes by default. So the worker itself is asked.
 *
 * <p>Silence counts only from a worker that is configured or has answered before: workers may have
 * addresses among themselves that lead nowhere from here. Not thread-safe.
 */
final class WorkerTrust {

  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final int MOST = 256;

  private final RestClient rest;
  private final Set<String> reachable = new LinkedHashSet<>();

  WorkerTrust(RestClient rest) {
    this.rest = rest;
  }

  /** The tasks, those on a worker that has gone silent without their word of running. */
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
      return false; // nobody was asked
    }
    if (rest.answers(worker, time)) {
      remember(worker);
      return false;
    }
    return reachable.contains(worker) || rest.knows(worker);
  }

  private void remember(String worker) {
    if (reachable.size() >= MOST) {
      reachable.clear(); // workers with ever new addresses must not cost the heap
    }
    reachable.add(worker);
  }
}
