package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.Pauses;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;

/**
 * Runs one task on the calling thread, and translates its result for the {@link KeyScheduler}.
 * Thread-safe.
 *
 * <p>Only a <em>turn</em> stores a record's failed attempts in the database, and only a turn can
 * create a dead letter. If a record fails while it runs <em>ahead</em>, it may be retried ahead.
 * Unless such a retry succeeds, the record later runs in its turn. {@link KeyScheduler} defines
 * both terms.
 */
final class TaskRunner {

  private static final Logger LOG = System.getLogger(TaskRunner.class.getName());

  private final Shared shared;
  private final KeyScheduler<Pending> scheduler;
  private final Object schedulerLock;
  private final LongSupplier clock;
  private final FailuresAhead failuresAhead;

  TaskRunner(
      Shared shared, KeyScheduler<Pending> scheduler, Object schedulerLock, LongSupplier clock) {
    this.shared = shared;
    this.scheduler = scheduler;
    this.schedulerLock = schedulerLock;
    this.clock = clock;
    this.failuresAhead = new FailuresAhead(shared);
  }

  /**
   * Runs the task, and returns its report, which the caller must run under the scheduler's lock.
   */
  Runnable run(Lane lane, Task<Pending> task, CallNotes notes) {
    return task.mode().isAhead() ? runAhead(lane, task, notes) : runTurn(lane, task);
  }

  private Runnable runAhead(Lane lane, Task<Pending> task, CallNotes notes) {
    Pending pending = task.record();
    if (task.mode() == Task.Mode.ALONE) {
      LOG.log(
          Level.WARNING,
          "{0} runs alone, because it was running when the process ended a second time",
          pending.record.position());
    }
    try {
      Outcome outcome = lane.runAhead(task, notes);
      return () -> {
        // The class Outages tracks how long each partition has waited for a service that the
        // handler needs. Only the partition's first unfinished record can start such a wait, so
        // only that record's success may end the wait. Report the success if this task ran that
        // record.
        if (outcome != Outcome.FILTERED && scheduler.isLowestUnfinished(task)) {
          shared.outages().succeeded(List.of(pending.readable()));
        }
        scheduler.finished(task, outcome);
      };
    } catch (HandlerFailure failure) {
      return afterFailure(task, failure);
    }
  }

  private Runnable afterFailure(Task<Pending> task, HandlerFailure failure) {
    Pending pending = task.record();
    // The record has failed while it ran ahead. The failure must be logged, and the application's
    // failure policy must decide whether to retry. If all earlier records of the partition have
    // finished (isLowest), the record's turn comes next, so leave the logging and the decision to
    // that turn. Otherwise the turn cannot begin yet, so do both here.
    boolean isLowest;
    synchronized (schedulerLock) {
      isLowest = scheduler.isLowestUnfinished(task);
    }
    Optional<Duration> backoff =
        isLowest ? Optional.empty() : failuresAhead.backoff(pending, failure);
    if (!isLowest) {
      failuresAhead.log(pending.record, failure);
    }
    return () -> {
      // If pending.failure is set, the record's turn counts that failure as an attempt, instead of
      // calling the handler. Set the field in two cases. The first is that the turn comes next. The
      // second is that the record must not be retried, for example because another call would
      // repeat a part that the handler has committed. In all other cases, let the turn call the
      // handler again, because the cause of the failure may be gone by then.
      if (isLowest || failure.isPermanent()) {
        pending.failure = failure;
      }
      if (backoff.isPresent()) {
        scheduler.failedForNow(task, clock.getAsLong(), backoff.get().toNanos());
      } else {
        scheduler.failed(task, clock.getAsLong());
      }
    };
  }

  private Runnable runTurn(Lane lane, Task<Pending> task) {
    try {
      boolean isDeadLetter = lane.runTurn(task);
      boolean keysWait = shared.settings().keyPolicy() == KeyPolicy.WAIT;
      return () ->
          scheduler.settled(task, isDeadLetter && keysWait && task.record().record.key() != null);
    } catch (Pauses.Postponed postponed) {
      long dueAt = clock.getAsLong() + shared.pauses().remaining(task.partition()).toNanos();
      task.record().hasStoredAttempts = true;
      return () -> scheduler.postponed(task, dueAt);
    }
  }
}
