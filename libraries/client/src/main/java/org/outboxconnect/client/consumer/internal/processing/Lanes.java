package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Task;

/**
 * Runs the tasks of a {@link KeyScheduler} on a pool of threads, and reports their results to that
 * scheduler. The scheduler lets a consumer process the records of different keys in parallel, and
 * each of its tasks processes one record. Each running task uses one {@link Lane}, which holds the
 * objects that its thread needs.
 *
 * <p>A record runs in one of two ways:
 *
 * <ul>
 *   <li><em>Ahead</em>, which means that it waits only for the earlier records of its own key.
 *       Earlier records of other keys in its partition may be unfinished.
 *   <li>In its <em>turn</em>, which comes only when all earlier records of its partition have
 *       finished.
 * </ul>
 *
 * <p>Only a turn stores a record's failed attempts in the database, and only a turn can create a
 * dead letter. If a record fails while it runs ahead, it may be retried ahead. Unless such a retry
 * succeeds, the record later runs in its turn.
 *
 * <p>This class also runs redrives, which process dead letters again. Only one turn or redrive runs
 * at a time.
 *
 * <p>Thread-safe: this object's lock guards the scheduler, and is never held during I/O.
 */
final class Lanes {

  private final Shared shared;
  private final KeyScheduler<Pending> scheduler;
  private final ExecutorService threads;
  private final List<Lane> all = new ArrayList<>();
  private final Deque<Lane> idle = new ArrayDeque<>();

  /** The partitions that each busy lane works for. */
  private final Map<Lane, Set<TopicPartition>> busy = new HashMap<>();

  private final long origin = System.nanoTime();
  private final Lane redriveLane;
  private final RequestedRetries retries;
  private final FailuresAhead failuresAhead;

  /** The partitions whose dead letters are redriven as soon as no turn is running. */
  private Set<TopicPartition> toRedrive = Set.of();

  private boolean isRestored;
  private boolean isClosed;
  private @Nullable Throwable fatal;

  Lanes(Shared shared, DeadLetterTopic topic, KeyScheduler.Limit limit) {
    this.shared = shared;
    int count = shared.settings().parallelKeys();
    scheduler = new KeyScheduler<>(count, limit);
    for (int i = 0; i < count; i++) {
      idle.add(new Lane(shared, topic));
    }
    redriveLane = new Lane(shared, topic);
    retries = new RequestedRetries(shared.settings(), redriveLane.database, redriveLane.stop);
    failuresAhead = new FailuresAhead(shared);
    all.addAll(idle);
    all.add(redriveLane);
    AtomicInteger number = new AtomicInteger();
    threads =
        Executors.newFixedThreadPool(
            count,
            task -> Worker.daemon(task, shared.settings().name() + "-" + number.incrementAndGet()));
  }

  List<Lane> all() {
    return all;
  }

  /** Reads a value from the scheduler, under this object's lock. */
  synchronized <T> T ask(Function<KeyScheduler<Pending>, T> question) {
    return question.apply(scheduler);
  }

  /**
   * Changes the scheduler's state under this object's lock, and then starts every task that may
   * run.
   */
  synchronized void change(java.util.function.Consumer<KeyScheduler<Pending>> change) {
    change.accept(scheduler);
    dispatch();
  }

  /**
   * Redrives those dead letters of these partitions for which a retry has been requested. Does
   * nothing if a redrive is running, or has run a moment ago.
   */
  synchronized void redriveIfDue(Set<TopicPartition> partitions) {
    if (retries.isDue() && !busy.containsKey(redriveLane)) {
      toRedrive = partitions;
      dispatch();
    }
  }

  /** Asks the tasks of these partitions to end after their open transactions. */
  synchronized void stop(Collection<TopicPartition> partitions) {
    toRedrive = Set.of();
    lanesOf(partitions).forEach(lane -> lane.stop.request());
    notifyAll();
  }

  /**
   * Waits until no task of these partitions is running. The wait also ends when the partitions are
   * revoked, or when the deadline has passed.
   */
  synchronized void awaitIdle(Collection<TopicPartition> partitions, long deadline) {
    try {
      while (!isClosed
          && scheduler.isDraining(partitions)
          && !lanesOf(partitions).isEmpty()
          && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      // Stop waiting. The interrupt comes from a shutdown, which interrupts the handlers too. The
      // caller reports the records that have finished so far.
    }
  }

  synchronized Set<TopicPartition> busyPartitions() {
    return busy.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
  }

  private List<Lane> lanesOf(Collection<TopicPartition> partitions) {
    return busy.entrySet().stream()
        .filter(each -> each.getValue().stream().anyMatch(partitions::contains))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Whether a task has found that the database has lost committed transactions, as it does in a
   * restore or a failover. No task starts while this is true.
   */
  synchronized boolean isRestored() {
    return isRestored;
  }

  synchronized void setRestored(boolean restored) {
    isRestored = restored;
  }

  /** The failure after which the consumer cannot continue, or null. */
  synchronized @Nullable Throwable fatal() {
    return fatal;
  }

  synchronized void close() {
    isClosed = true;
    stop(busyPartitions());
    threads.shutdown();
  }

  /** Starts every task that may run now. */
  synchronized void dispatch() {
    if (isRestored || isClosed || fatal != null) {
      return;
    }
    if (!toRedrive.isEmpty() && scheduler.startRedrive()) {
      Set<TopicPartition> partitions = toRedrive;
      toRedrive = Set.of();
      start(redriveLane, partitions, () -> redrive(partitions), scheduler::endRedrive);
    }
    for (var next = scheduler.next(now()); next.isPresent(); next = scheduler.next(now())) {
      Task<Pending> task = next.get();
      Lane lane = idle.pop();
      start(
          lane,
          Set.of(task.partition()),
          () -> task.mode().isAhead() ? runAhead(lane, task) : runTurn(lane, task),
          () -> scheduler.abandoned(task));
    }
  }

  /**
   * The work of a task. It returns an action that reports the result to the scheduler. That action
   * is run later, under this object's lock.
   */
  @FunctionalInterface
  private interface Work {
    Runnable run();
  }

  private void start(Lane lane, Set<TopicPartition> partitions, Work work, Runnable abandon) {
    lane.stop.reset();
    busy.put(lane, partitions);
    threads.execute(
        () -> {
          lane.thread = Thread.currentThread();
          try {
            end(lane, work.run(), null);
          } catch (Throwable failure) {
            end(lane, abandon, failure);
          }
        });
  }

  private synchronized void end(Lane lane, Runnable report, @Nullable Throwable failure) {
    lane.thread = null;
    busy.remove(lane);
    if (!lane.equals(redriveLane)) {
      idle.push(lane);
    }
    if (failure instanceof Restored) {
      // The task has found that the database has lost transactions. Set isRestored, which makes the
      // consumer read its partitions again. If the lane was asked to stop, the task's partition
      // will be read again anyway, so isRestored need not be set.
      isRestored |= !lane.stop.isRequested();
    } else if (failure != null && !(failure instanceof Stopped) && fatal == null) {
      fatal = failure;
    }
    report.run();
    notifyAll();
    dispatch();
  }

  private Runnable runAhead(Lane lane, Task<Pending> task) {
    Pending pending = task.record();
    try {
      KeyScheduler.Outcome outcome = lane.runAhead(task);
      return () -> {
        // The class Outages tracks how long each partition has waited for a service that the
        // handler needs. Only the partition's first unfinished record can start such a wait, so
        // only that record's success may end the wait. Report the success if this task ran that
        // record.
        if (outcome != KeyScheduler.Outcome.FILTERED && scheduler.isLowestUnfinished(task)) {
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
    boolean isLowest = ask(current -> current.isLowestUnfinished(task));
    Optional<Duration> backoff =
        isLowest ? Optional.empty() : failuresAhead.backoff(pending, failure);
    if (!isLowest) {
      failuresAhead.log(pending.record, failure);
    }
    return () -> {
      // If pending.failure is set, the record's turn counts that failure as an attempt, instead of
      // calling the handler. Set the field in two cases. The first is that the turn comes next. The
      // second is that the handler has committed part of its transaction, because another call
      // would repeat that part. In all other cases, let the turn call the handler again, because
      // the cause of the failure may be gone by then.
      if (isLowest || failure.isPartlyCommitted()) {
        pending.failure = failure;
      }
      if (backoff.isPresent()) {
        scheduler.failedForNow(task, now(), backoff.get().toNanos());
      } else {
        scheduler.failed(task, now());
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
      long dueAt = now() + shared.pauses().remaining(task.partition()).toNanos();
      boolean hasAttempts = shared.pauses().hasAttempts(task.partition());
      task.record().isRetry = true;
      return () -> scheduler.postponed(task, dueAt, hasAttempts);
    }
  }

  private Runnable redrive(Set<TopicPartition> partitions) {
    retries.run(partitions);
    return scheduler::endRedrive;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
