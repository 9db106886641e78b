package org.outboxconnect.it.comparison;

import java.util.List;
import java.util.concurrent.Callable;

/**
 * What an operator does when a side cannot continue by itself.
 *
 * @param isStuck the symptom
 * @param steps one for each time that the symptom has lasted for the reaction time
 */
record Runbook(Callable<Boolean> isStuck, List<Action> steps) {

  /** For a side that has to continue by itself. */
  static final Runbook NONE = new Runbook(() -> false, List.of());

  Runbook(Callable<Boolean> isStuck, Action... steps) {
    this(isStuck, List.of(steps));
  }

  /** Connect never restarts a failed task. */
  static Runbook restartFailedTask(Side side) {
    return new Runbook(side::hasFailed, restartTask(side));
  }

  static Action restartTask(Side side) {
    return () ->
        side.operator().command("restart the task", () -> side.rest().restartTask(side.name(), 0));
  }
}
