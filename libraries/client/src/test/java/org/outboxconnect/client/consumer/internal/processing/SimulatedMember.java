package org.outboxconnect.client.consumer.internal.processing;

import static org.outboxconnect.client.consumer.internal.processing.SimulatedDatabase.require;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Arrival;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Mode;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Outcome;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Pass;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Standing;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Task;
import org.outboxconnect.client.consumer.internal.processing.SimulatedLog.Handling;
import org.outboxconnect.client.consumer.internal.processing.SimulatedLog.Logged;

/**
 * One process with a real {@link KeyScheduler}, and models of the transactions that {@link Lane}
 * and {@link ParallelProcessor} run. Each transaction is one step, and so is each report to the
 * scheduler, so that anything can happen between the two.
 */
final class SimulatedMember {

  private static final int ATTEMPTS = 3;

  private final SchedulerSimulation world;
  private final SimulatedDatabase database;
  private final KeyScheduler<Logged> scheduler;

  /** The partitions that it believes to own, each with its position and its known checkpoint. */
  private final Map<TopicPartition, Batch.Commit> assigned = new LinkedHashMap<>();

  private final List<Running> lanes = new ArrayList<>();

  /** The next step of the batch in flight, or null. */
  private Runnable batchStep;

  private boolean isRestored;

  /** A running task. It has a report once its transaction has ended. */
  private static final class Running {
    final Task<Logged> task;
    Runnable report;
    boolean isStopped;

    Running(Task<Logged> task) {
      this.task = task;
    }
  }

  SimulatedMember(SchedulerSimulation world) {
    this.world = world;
    this.database = world.database;
    this.scheduler = new KeyScheduler<>(world.threads, world.limit);
  }

  Set<TopicPartition> partitions() {
    return new LinkedHashSet<>(assigned.keySet());
  }

  void assign(TopicPartition partition) {
    endBatch();
    assigned.put(partition, world.committed(partition));
  }

  /** Does one random step. */
  void step() {
    int lot = world.random.nextInt(100);
    if (lot < 25) {
      startTask();
    } else if (lot < 70 && !lanes.isEmpty()) {
      advance(lanes.get(world.random.nextInt(lanes.size())));
    } else if (lot < 99) {
      if (world.random.nextInt(world.batchDelay) == 0) {
        advanceBatch();
      }
    } else if (scheduler.startRedrive()) {
      database.redrive(partitions(), world.now);
      scheduler.endRedrive();
    }
  }

  private void startTask() {
    if (isRestored) {
      return;
    }
    scheduler.next(world.now).ifPresent(task -> lanes.add(new Running(task)));
    require(lanes.size() <= world.threads, "%d records run at once", lanes.size());
    require(
        lanes.size() < 2 || lanes.stream().noneMatch(lane -> lane.task.mode() == Mode.TURN_ALONE),
        "An interrupted record runs beside another");
    require(
        lanes.stream().filter(lane -> !lane.task.mode().isAhead()).count() < 2,
        "Two turns run at once");
  }

  private void advance(Running lane) {
    if (lane.report != null) {
      lanes.remove(lane);
      lane.report.run();
    } else {
      lane.report = lane.task.mode().isAhead() ? runAhead(lane) : runTurn(lane);
      database.keep();
    }
  }

  private Runnable runAhead(Running lane) {
    Task<Logged> task = lane.task;
    Logged record = task.record();
    if (record.event().handling() == Handling.FILTERED) {
      return () -> scheduler.finished(task, Outcome.FILTERED);
    } else if (database.hasRow(record)) {
      boolean isTrusted = world.has(SchedulerDefect.TRUSTS_A_DUPLICATE_AS_THE_ONLY_PREDECESSOR);
      return () -> scheduler.finished(task, isTrusted ? Outcome.APPLIED : Outcome.DUPLICATE);
    } else if (!task.predecessors().stream().allMatch(database::hasRow)
        && !world.has(SchedulerDefect.OMITS_THE_CHECK_OF_THE_PREDECESSORS)) {
      return restored(lane);
    } else if (!callHandler(record)) {
      return world.random.nextInt(4) == 0
          ? () -> scheduler.failed(task, world.now)
          : () -> scheduler.failedForNow(task, world.now, world.random.nextInt(50));
    } else if (isBehind(task.partition(), task.checkpoint())
        && !world.has(SchedulerDefect.OMITS_THE_CHECK_OF_THE_CHECKPOINT)) {
      return restored(lane);
    }
    database.apply(record);
    return () -> scheduler.finished(task, Outcome.APPLIED);
  }

  private Runnable runTurn(Running lane) {
    Task<Logged> task = lane.task;
    Logged record = task.record();
    SimulatedDatabase.Tables tables = database.tables;
    if (isBehind(task.partition(), task.checkpoint())) {
      return restored(lane);
    }
    int attempts = tables.attempts.getOrDefault(record, 0);
    boolean isDeadLetter =
        tables.parked.contains(record)
            || attempts >= ATTEMPTS
            || database.isKeyParkedBefore(record);
    if (isDeadLetter) {
      tables.parked.add(record);
    } else if (!database.isSettled(record)) {
      tables.attempts.put(record, attempts + 1);
      if (!callHandler(record)) {
        return () -> scheduler.postponed(task, world.now + world.random.nextInt(100), true);
      }
      database.apply(record);
    }
    tables.attempts.remove(record);
    database.finish(task.partition(), record.offset() + 1);
    boolean holdsKey =
        isDeadLetter
            && record.event().key() != null
            && !world.has(SchedulerDefect.LETS_A_KEY_PASS_ITS_DEAD_LETTER);
    return () -> scheduler.settled(task, holdsKey);
  }

  private boolean callHandler(Logged record) {
    if (record.event().handling() == Handling.ENDS_THE_PROCESS) {
      world.crash(this);
    }
    return SimulatedDatabase.succeeds(record, world.now);
  }

  private Runnable restored(Running lane) {
    return () -> {
      isRestored |= !lane.isStopped;
      scheduler.abandoned(lane.task);
    };
  }

  private boolean isBehind(TopicPartition partition, long checkpoint) {
    return database.progress(partition).first() < checkpoint;
  }

  private void advanceBatch() {
    Runnable step = batchStep == null ? this::beginBatch : batchStep;
    batchStep = null;
    step.run();
  }

  private void endBatch() {
    while (batchStep != null) {
      advanceBatch();
    }
  }

  private void beginBatch() {
    if (isRestored) {
      readAgain();
      return;
    }
    List<Pass<Logged>> passes = scheduler.passes();
    batchStep = () -> pass(passes);
  }

  private void pass(List<Pass<Logged>> passes) {
    for (Pass<Logged> pass : passes) {
      if (isBehind(pass.partition(), pass.checkpoint())
          || !(pass.rows().stream().allMatch(database::hasRow)
              || world.has(SchedulerDefect.PASSES_ROWS_WITHOUT_CHECKING_THEM))) {
        readAgain();
        return;
      }
    }
    passes.forEach(pass -> database.finish(pass.partition(), pass.end()));
    database.keep();
    batchStep =
        () -> {
          passes.forEach(scheduler::passed);
          batchStep = this::poll;
        };
  }

  /** Checks the checkpoints, and looks up and marks the next records of one partition. */
  private void poll() {
    if (assigned.isEmpty()) {
      return;
    }
    report();
    for (TopicPartition partition : partitions()) {
      if (isBehind(partition, assigned.get(partition).checkpoint())) {
        readAgain();
        long finishedTo = database.progress(partition).first();
        assigned.put(partition, new Batch.Commit(finishedTo, finishedTo));
        return;
      }
    }
    TopicPartition partition = List.copyOf(partitions()).get(world.random.nextInt(assigned.size()));
    Batch.Commit from = assigned.get(partition);
    List<Logged> records =
        world.log.between(partition, from.offset(), from.offset() + 2 + world.random.nextInt(8));
    if (records.isEmpty() || !scheduler.wantsRecords(partition)) {
      batchStep = this::commit;
      return;
    }
    scheduler.beginLookup(assigned.size());
    Standing standing = scheduler.standings().get(partition);
    long first = records.get(0).offset();
    long end = records.get(records.size() - 1).offset() + 1;
    Range row = database.progress(partition);
    boolean isInterrupted = standing == null && row.first() < row.end() && first < row.end();
    if (standing == null && !isInterrupted) {
      database.tables.progress.put(partition, new Range(first, first));
    }
    Range interrupted =
        isInterrupted && !world.has(SchedulerDefect.RUNS_INTERRUPTED_RECORDS_AHEAD)
            ? row
            : PartitionWindow.NO_INTERRUPTION;
    database.mark(
        partition, Math.max(end, standing == null ? interrupted.end() : standing.interruptedTo()));
    database.keep();
    List<Arrival<Logged>> arrivals = records.stream().map(this::arrivalOf).toList();
    batchStep =
        () -> {
          if (standing == null) {
            scheduler.open(partition, first, Math.min(first, from.checkpoint()), interrupted);
          }
          add(partition, arrivals, end);
          batchStep = this::commit;
        };
  }

  private Arrival<Logged> arrivalOf(Logged record) {
    boolean hasOwnKey = world.has(SchedulerDefect.RUNS_THE_RECORDS_OF_A_KEY_TOGETHER);
    return new Arrival<>(
        record.offset(),
        hasOwnKey ? "" + record.offset() : record.event().key(),
        record.event().bytes(),
        database.tables.parked.contains(record) || database.isKeyParkedBefore(record),
        record);
  }

  private void add(TopicPartition partition, List<Arrival<Logged>> arrivals, long end) {
    if (world.has(SchedulerDefect.MISSES_A_DEAD_LETTER_DURING_THE_LOOKUP)) {
      scheduler.beginLookup(assigned.size());
    }
    long position = scheduler.add(partition, arrivals, end);
    assigned.put(partition, new Batch.Commit(position, assigned.get(partition).checkpoint()));
    if (position > arrivals.get(0).offset()) {
      requireWithinShare(partition, position);
    }
  }

  /** The last record may begin within the share, and end beyond it. */
  private void requireWithinShare(TopicPartition partition, long position) {
    List<Logged> inMemory =
        world.log.between(partition, scheduler.standings().get(partition).committable(), position);
    List<Logged> butLast = inMemory.subList(0, inMemory.size() - 1);
    long bytes = butLast.stream().mapToLong(record -> record.event().bytes()).sum();
    require(
        butLast.size() * assigned.size() < world.limit.records()
            && bytes * assigned.size() < world.limit.bytes(),
        "%d records of %s are in memory",
        inMemory.size(),
        partition);
    int ofOthers = 0;
    for (var other : scheduler.standings().entrySet()) {
      KeyScheduler.Standing standing = other.getValue();
      ofOthers +=
          other.getKey().equals(partition)
              ? 0
              : world
                  .log
                  .between(other.getKey(), standing.committable(), standing.position())
                  .size();
    }
    boolean isWithinReserve = butLast.size() * assigned.size() * 10 <= world.limit.records();
    require(
        isWithinReserve || ofOthers + butLast.size() < world.limit.records(),
        "%d records of all partitions are in memory",
        ofOthers + inMemory.size());
  }

  private void report() {
    scheduler
        .standings()
        .forEach(
            (partition, standing) ->
                assigned.put(
                    partition, new Batch.Commit(standing.position(), standing.checkpoint())));
  }

  private void commit() {
    boolean commitsPosition = world.has(SchedulerDefect.COMMITS_WHAT_IT_HAS_ONLY_READ);
    scheduler
        .standings()
        .forEach(
            (partition, standing) ->
                world.commit(
                    this,
                    partition,
                    new Batch.Commit(
                        commitsPosition ? standing.position() : standing.committable(),
                        standing.checkpoint())));
  }

  private void readAgain() {
    commit();
    Map<TopicPartition, Standing> standings = scheduler.standings();
    lanes.forEach(lane -> lane.isStopped = true);
    scheduler.close(standings.keySet());
    isRestored = false;
    standings.forEach(
        (partition, standing) -> {
          assigned.put(partition, new Batch.Commit(standing.committable(), standing.checkpoint()));
          database.mark(partition, standing.countedTo());
        });
  }

  /**
   * Gives up a partition.
   *
   * @param isOrderly whether it waits for the running records, and commits; otherwise they continue
   *     beside the new owner
   */
  void revoke(TopicPartition partition, boolean isOrderly) {
    scheduler.drain(List.of(partition));
    endBatch();
    if (isOrderly) {
      for (Running lane : List.copyOf(lanes)) {
        while (lanes.contains(lane)
            && lane.task.partition().equals(partition)
            && world.isAlive(this)) {
          advance(lane);
        }
      }
      if (!world.isAlive(this)) {
        return;
      }
      commit();
      Standing standing = scheduler.standings().get(partition);
      if (standing != null) {
        database.mark(partition, standing.countedTo());
      }
    }
    lanes.forEach(lane -> lane.isStopped |= lane.task.partition().equals(partition));
    scheduler.revoke(List.of(partition));
    assigned.remove(partition);
  }
}
