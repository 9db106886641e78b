package org.outboxconnect.client.consumer.internal.processing.parallel;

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
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.HandlerThread;
import org.outboxconnect.client.consumer.internal.processing.RequestedRetries;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;

/**
 * Runs the tasks of a {@link KeyScheduler} on a pool of threads, and reports their results to that
 * scheduler. The scheduler lets a consumer process the records of different keys in parallel, and
 * each of its tasks processes one record. Each running task uses one {@link Lane}, which holds the
 * objects that its thread needs.
 *
 * <p>This class also runs redrives, which process dead letters again.
 *
 * <p>Thread-safe: this object's lock guards the scheduler, and is never held during I/O.
 */
final class Lanes {

  /** How long the records of other keys wait for a running call. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final OpenPartitions<Pending> open;
  private final KeyScheduler<Pending> scheduler;
  private final ExecutorService threads;
  private final List<Lane> all = new ArrayList<>();
  private final Deque<Lane> idle = new ArrayDeque<>();

  /** The partitions that each busy lane works for. */
  private final Map<Lane, Set<TopicPartition>> busy = new HashMap<>();

  /** The notes of the suspect that was the last to start alone, or null. */
  private @Nullable CallNotes notesOfSuspect;

  private final long origin = System.nanoTime();
  private final Lane redriveLane;
  private final RequestedRetries retries;
  private final TaskRunner runner;

  /** The partitions whose dead letters are redriven as soon as no turn is running. */
  private Set<TopicPartition> toRedrive = Set.of();

  private boolean isRestored;
  private boolean isStopping;
  private boolean isClosed;
  private @Nullable Throwable fatal;

  Lanes(Shared shared, DeadLetterTopic topic, ReadAhead.Limit limit) {
    int count = shared.settings().parallelKeys();
    open = new OpenPartitions<>(count, limit);
    scheduler = new KeyScheduler<>(open, count, PATIENCE.toNanos());
    for (int i = 0; i < count; i++) {
      idle.add(new Lane(shared, topic));
    }
    redriveLane = new Lane(shared, topic);
    retries = new RequestedRetries(shared.settings(), redriveLane.database, redriveLane.stop);
    runner = new TaskRunner(shared, scheduler, this, this::now);
    all.addAll(idle);
    all.add(redriveLane);
    AtomicInteger number = new AtomicInteger();
    threads =
        Executors.newFixedThreadPool(
            count,
            task ->
                HandlerThread.daemon(
                    task, shared.settings().name() + "-" + number.incrementAndGet()));
  }

  List<Lane> all() {
    return all;
  }

  /** Reads a value from the open partitions, under this object's lock. */
  synchronized <T> T ask(Function<OpenPartitions<Pending>, T> question) {
    return question.apply(open);
  }

  /** Changes the open partitions under this object's lock, and starts every task that may run. */
  synchronized void change(java.util.function.Consumer<OpenPartitions<Pending>> change) {
    change.accept(open);
    dispatch();
  }

  synchronized boolean wantsRecords(TopicPartition partition) {
    return open.wantsRecords(partition, scheduler.hasFreeThread());
  }

  synchronized boolean isRunning() {
    return scheduler.isRunning();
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

  /** Starts no further task, and asks the running ones to end after their open transactions. */
  synchronized void stopStarting() {
    isStopping = true;
    stop(busyPartitions());
  }

  synchronized Optional<Task<Pending>> overdueSuspect() {
    return scheduler.overdueSuspect(now());
  }

  /**
   * Lets the other records continue if they have waited long enough for a suspect that runs alone.
   *
   * @param database the database of the calling thread
   */
  void stopWaitingForOverdueSuspect(ConsumerDatabase database) {
    Optional<Task<Pending>> overdue = overdueSuspect();
    if (overdue.isPresent()) {
      takeBackAttempt(Set.of(overdue.get().partition()), database);
      change(any -> scheduler.stopWaitingFor(overdue.get()));
    }
  }

  /** Makes sure that a running suspect of these partitions has no attempt counted in advance. */
  void takeBackAttempt(Collection<TopicPartition> partitions, ConsumerDatabase database) {
    CallNotes notes;
    synchronized (this) {
      notes = notesOfSuspect;
    }
    if (notes != null && partitions.contains(notes.partition())) {
      notes.takeBackAttempt(database);
    }
  }

  /**
   * Waits until no task of these partitions is running. The wait also ends when the partitions are
   * revoked, or when the deadline has passed.
   */
  synchronized void awaitIdle(Collection<TopicPartition> partitions, long deadline) {
    try {
      while (!isClosed
          && open.isDraining(partitions)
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
    stopStarting();
    threads.shutdown();
  }

  /** Starts the tasks that the passing of time has allowed to run. */
  void resume() {
    Duration redriveCall = redriveLane.database.clock().elapsed();
    change(any -> scheduler.redriveCalls(now() - redriveCall.toNanos()));
  }

  /** Starts every task that may run now. */
  private synchronized void dispatch() {
    if (isRestored || isStopping || fatal != null) {
      return;
    }
    if (!toRedrive.isEmpty() && scheduler.startRedrive(now())) {
      Set<TopicPartition> partitions = toRedrive;
      toRedrive = Set.of();
      start(redriveLane, partitions, () -> redrive(partitions), scheduler::endRedrive);
    }
    for (var next = scheduler.next(now()); next.isPresent(); next = scheduler.next(now())) {
      start(idle.pop(), next.get());
    }
  }

  private void start(Lane lane, Task<Pending> task) {
    CallNotes notes = new CallNotes(task);
    if (task.mode() == Task.Mode.ALONE) {
      notesOfSuspect = notes;
    }
    start(
        lane,
        Set.of(task.partition()),
        () -> runner.run(lane, task, notes),
        () -> scheduler.abandoned(task));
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
    threads.execute(() -> {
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

  private Runnable redrive(Set<TopicPartition> partitions) {
    retries.run(partitions);
    return scheduler::endRedrive;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
