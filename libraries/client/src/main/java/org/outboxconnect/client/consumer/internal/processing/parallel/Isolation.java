package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Mode;

/**
 * Counts the running tasks of a {@link KeyScheduler}, and lets a suspect run alone. A
 * <em>suspect</em> is a record that was running during a second crash. If the process crashes again
 * while only that record runs, the record is the cause. Not thread-safe.
 *
 * <p>Running alone takes two waits: the suspect waits for the running calls, and then all other
 * records wait for the suspect. Both waits are bounded, because a call can hang. A call that
 * outlasts such a wait is <em>overdue</em>. It keeps its thread and its key, but nothing else waits
 * for it. The bounds double when they have proved too short, so that a record that takes long to
 * end the process is still found.
 */
final class Isolation<R> {

  private static final int MAX_DOUBLINGS = 20;

  private final long patience;
  private long started;
  private int running;

  /** The running tasks with a number below this one are overdue. */
  private long overdueBelow;

  private int overdue;

  /** When the wait for the running calls ends; null if no suspect waits. */
  private @Nullable Long waitEndsAt;

  private int waitsInVain;
  private @Nullable Task<R> suspect;
  private long suspectOverdueAt;

  Isolation(long patience) {
    this.patience = patience;
  }

  int running() {
    return running;
  }

  /** Counts a task as running, and returns its number. */
  long begin() {
    running++;
    return started++;
  }

  void end(long number) {
    running--;
    if (number < overdueBelow) {
      overdue--;
    }
    if (suspect != null && suspect.number() == number) {
      suspect = null;
    }
  }

  /** Whether a suspect runs, or waits for the running calls. No other task may start then. */
  boolean holdsOthers() {
    return suspect != null || waitEndsAt != null;
  }

  boolean isSuspectRunning() {
    return suspect != null;
  }

  /**
   * Whether a suspect may be considered now. A suspect of only one crash is probably innocent, and
   * may prove that beside overdue calls. Any other suspect would probably end the process without
   * being convicted, so its key waits until those calls have ended.
   */
  boolean admits(int crashes) {
    return overdue == 0 || crashes == 1;
  }

  /** Begins or continues a suspect's wait for the running calls, and returns whether it is over. */
  boolean awaitRunningCalls(int crashes, long now) {
    if (running > overdue) {
      if (waitEndsAt == null) {
        waitEndsAt = now + doubled(crashes == 1 ? 0 : waitsInVain);
      }
      if (now < waitEndsAt) {
        return false;
      }
      waitsInVain += crashes == 1 ? 0 : 1;
      declareOverdue();
    }
    endWait();
    return true;
  }

  void endWait() {
    waitEndsAt = null;
  }

  /** The mode in which a suspect runs if it starts now. */
  Mode mode() {
    return overdue == 0 ? Mode.ALONE : Mode.BESIDE_OVERDUE_CALLS;
  }

  void isolate(Task<R> task, long now) {
    suspect = task;
    suspectOverdueAt = now + doubled(task.entry().crashes() - 1);
    if (task.mode() == Mode.ALONE) {
      waitsInVain = 0;
    }
  }

  /** The running suspect, if the other records have waited for it long enough. */
  Optional<Task<R>> overdueSuspect(long now) {
    return now >= suspectOverdueAt ? Optional.ofNullable(suspect) : Optional.empty();
  }

  /** Lets other records start beside a suspect, if it is still running. */
  void release(Task<R> task) {
    if (task.equals(suspect)) {
      suspect = null;
      declareOverdue();
    }
  }

  private void declareOverdue() {
    overdueBelow = started;
    overdue = running;
  }

  private long doubled(int times) {
    return patience << Math.min(times, MAX_DOUBLINGS);
  }
}
