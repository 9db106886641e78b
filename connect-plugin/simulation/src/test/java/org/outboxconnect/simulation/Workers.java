package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The one or two workers of a simulation. It chooses the worker on which an action runs. */
final class Workers {

  private static final int MAX_FROZEN_STEPS = 400;

  private final List<MemoryWorker> all = new ArrayList<>();
  private final Schedule schedule;
  private MemoryWorker frozen;

  Workers(Schedule schedule) {
    this.schedule = schedule;
  }

  void add(MemoryWorker worker) {
    all.add(worker);
  }

  List<MemoryWorker> all() {
    return all;
  }

  Runnable onOne(Consumer<MemoryWorker> action) {
    return () -> action.accept(choose());
  }

  /** Between the calls of a task, only its own worker acts, unless that is frozen. */
  private MemoryWorker choose() {
    List<MemoryWorker> running =
        frozen == null ? all : all.stream().filter(each -> !each.equals(frozen)).toList();
    if (running.size() == 1) {
      return running.getFirst();
    }
    return running.stream()
        .filter(MemoryWorker::isInCall)
        .findFirst()
        .orElseGet(() -> schedule.oneOf(running));
  }

  /**
   * Freezes a worker where it is, also between two calls, lets everything else go on, and thaws it.
   * If that takes long enough, the server ends its lock's connection and its others, in any order.
   */
  void freezeOne(Runnable step) {
    if (frozen != null) {
      return;
    }
    frozen = choose();
    schedule.note("freeze " + frozen + (frozen.isInCall() ? " between two calls" : ""));
    int lockEnds = schedule.between(0, MAX_FROZEN_STEPS / 3);
    int othersEnd = schedule.between(0, MAX_FROZEN_STEPS / 3);
    int steps = schedule.between(1, MAX_FROZEN_STEPS);
    for (int i = 0; i < steps; i++) {
      if (i == lockEnds) {
        frozen.loseLock();
      }
      if (i == othersEnd) {
        frozen.disconnect();
      }
      step.run();
    }
    schedule.note("thaw " + frozen);
    frozen = null;
  }
}
