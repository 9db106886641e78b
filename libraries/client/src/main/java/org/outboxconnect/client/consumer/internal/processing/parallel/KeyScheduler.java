package org.outboxconnect.client.consumer.internal.processing.parallel;

import static java.util.Objects.requireNonNull;

import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.processing.parallel.PartitionWindow.Entry;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Mode;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;

/**
 * Decides which record of the {@link OpenPartitions} may run, when a consumer processes the records
 * of different keys in parallel. It has no threads, clock or I/O, so that a simulation can test it.
 * Not thread-safe.
 *
 * <p>To <em>run</em> a record means to process it with the application's handler. A record has a
 * limited number of <em>attempts</em> before it becomes a dead letter. A record runs in one of two
 * ways:
 *
 * <ul>
 *   <li><em>Ahead</em>, as soon as the earlier records of its key have finished. Earlier records of
 *       other keys may still be unfinished. The record's transaction adds an inbox row, but does
 *       not advance {@code inbox_progress}. A failure blocks the later records of the same key, and
 *       does not count as an attempt. The failed record can be retried ahead, so that it need not
 *       wait for the records of other keys.
 *   <li>In a <em>turn</em>, once {@code inbox_progress} is beyond all earlier records of its
 *       partition. A turn counts the record's attempts, and can make the record a dead letter. A
 *       turn that finishes its record also advances {@code inbox_progress}.
 * </ul>
 *
 * <p>This class combines the decisions of its parts. A {@link PartitionWindow} keeps the order of
 * each key. {@link Turns} and {@link RetriesAhead} limit the threads that failing records take.
 * {@link Isolation} finds a record that ends the process.
 *
 * @param <R> the type of the records, whose content the scheduler never inspects
 */
final class KeyScheduler<R> {

  private final int threads;
  private final OpenPartitions<R> partitions;
  private final Turns turns;
  private final RetriesAhead retries;
  private final Isolation<R> isolation;

  /** The task number of the running redrive, or null. */
  private @Nullable Long redrive;

  /**
   * Creates a scheduler.
   *
   * @param patience how long a record of another key waits for a running call
   */
  KeyScheduler(OpenPartitions<R> partitions, int threads, long patience) {
    this.threads = threads;
    this.partitions = partitions;
    turns = new Turns(threads, patience);
    retries = new RetriesAhead(threads);
    isolation = new Isolation<>(patience);
  }

  boolean hasFreeThread() {
    return isolation.running() < threads;
  }

  /** Starts the next record, if one may run at this time. */
  Optional<Task<R>> next(long now) {
    if (!hasFreeThread() || isolation.isSuspectRunning()) {
      return Optional.empty();
    }
    Optional<Task<R>> suspect = nextSuspect(now);
    if (isolation.holdsOthers()) {
      return suspect;
    }
    return nextTurn(now)
        .or(() -> retries.yields(now) ? nextReady().or(() -> nextRetry(now)) : nextRetry(now))
        .or(this::nextReady);
  }

  private Optional<Task<R>> nextSuspect(long now) {
    for (PartitionWindow<R> window : partitions.windows()) {
      for (Entry<R> entry : window.suspects()) {
        if (partitions.mayStart(window) && isolation.admits(entry.crashes())) {
          if (!isolation.awaitRunningCalls(entry.crashes(), now)) {
            return Optional.empty();
          } else if (isolation.admits(entry.crashes())) {
            window.startSuspect(entry);
            Task<R> task = started(window, entry, isolation.mode());
            isolation.isolate(task, now);
            return Optional.of(task);
          }
        }
      }
    }
    isolation.endWait();
    return Optional.empty();
  }

  private Optional<Task<R>> nextTurn(long now) {
    Optional<Task<R>> turn =
        turns.isFree(now) ? start(window -> window.startTurn(now), Mode.TURN) : Optional.empty();
    turn.ifPresent(task -> turns.begin(task.number(), now));
    return turn;
  }

  private Optional<Task<R>> nextReady() {
    return start(PartitionWindow::startReady, Mode.AHEAD);
  }

  private Optional<Task<R>> nextRetry(long now) {
    Optional<Task<R>> retry =
        retries.hasRoom()
            ? start(window -> window.startRetry(now), Mode.RETRY_AHEAD)
            : Optional.empty();
    retry.ifPresent(task -> retries.begin(now));
    return retry;
  }

  private Optional<Task<R>> start(
      Function<PartitionWindow<R>, @Nullable Entry<R>> start, Mode mode) {
    for (PartitionWindow<R> window : partitions.windows()) {
      Entry<R> entry = partitions.mayStart(window) ? start.apply(window) : null;
      if (entry != null) {
        return Optional.of(started(window, entry, mode));
      }
    }
    return Optional.empty();
  }

  private Task<R> started(PartitionWindow<R> window, Entry<R> entry, Mode mode) {
    Task<R> task = window.taskOf(entry, isolation.begin(), mode);
    partitions.started(task);
    return task;
  }

  /**
   * Returns the suspect that runs alone, if the other records have waited for it long enough. The
   * caller must take back its attempt, and then call {@link #stopWaitingFor}.
   */
  Optional<Task<R>> overdueSuspect(long now) {
    return isolation.overdueSuspect(now);
  }

  /** Lets the records of other keys start beside a suspect. */
  void stopWaitingFor(Task<R> suspect) {
    isolation.release(suspect);
  }

  /**
   * Starts a redrive if no turn is running and a thread is free. A <em>redrive</em> passes dead
   * letters to the handler again. It counts as a turn, so no record gets a turn, or becomes a dead
   * letter, until the redrive ends.
   *
   * <p>A dead letter can block its key. Each later record of that key then becomes a dead letter
   * too, when its turn comes. If turns continued during the redrive, a busy key would get new dead
   * letters as fast as the redrive applies the old ones.
   */
  boolean startRedrive(long now) {
    if (redrive != null || !turns.isFree(now) || !hasFreeThread() || isolation.holdsOthers()) {
      return false;
    }
    redrive = isolation.begin();
    turns.begin(redrive, now);
    return true;
  }

  /** Notes when the redrive's current call began. Turns stop waiting only for a call that hangs. */
  void redriveCalls(long since) {
    if (redrive != null) {
      turns.renew(redrive, since);
    }
  }

  void endRedrive() {
    long number = requireNonNull(redrive);
    redrive = null;
    isolation.end(number);
    turns.end(number);
  }

  /** Whether a running record is the lowest unfinished one of a partition that is still open. */
  boolean isLowestUnfinished(Task<R> task) {
    return partitions.isOpen(task.window()) && task.window().isLowestUnfinished(task.entry());
  }

  /** Ends a task that ran ahead, and has committed. */
  void finished(Task<R> task, Outcome outcome) {
    end(task);
    if (task.mode() == Mode.RETRY_AHEAD) {
      retries.succeeded();
    }
    task.window().finish(task.entry(), outcome);
  }

  /**
   * Ends a task that ran ahead, and has failed. The record waits for its turn, and the later
   * records of its key wait behind it.
   */
  void failed(Task<R> task, long now) {
    end(task);
    if (task.mode() == Mode.RETRY_AHEAD) {
      retries.failed(now);
    }
    task.window().block(task.entry());
  }

  /**
   * Like {@link #failed}, but the record runs ahead again after the backoff, unless its turn comes
   * first.
   */
  void failedForNow(Task<R> task, long now, long backoff) {
    failed(task, now);
    task.window().retryAt(task.entry(), now + backoff);
  }

  /**
   * Ends a turn that has applied or dead-lettered its record.
   *
   * @param holdsKey whether the record is a dead letter that blocks the later records of its key
   */
  void settled(Task<R> task, boolean holdsKey) {
    end(task);
    partitions.resize(task.window(), () -> task.window().finishTurn(task.entry(), holdsKey));
  }

  /** Ends a turn whose record has to be retried at a later time. */
  void postponed(Task<R> task, long dueAt) {
    end(task);
    task.window().postpone(task.entry(), dueAt);
  }

  /** Ends a task that has neither finished nor failed, so that it can run again. */
  void abandoned(Task<R> task) {
    end(task);
    if (task.mode().isAhead()) {
      task.window().requeue(task.entry());
    } else {
      task.window().block(task.entry());
    }
  }

  private void end(Task<R> task) {
    partitions.ended(task);
    isolation.end(task.number());
    if (task.mode() == Mode.RETRY_AHEAD) {
      retries.end();
    } else if (task.mode() == Mode.TURN) {
      turns.end(task.number());
    }
  }

  boolean isRunning() {
    return isolation.running() > 0;
  }
}
