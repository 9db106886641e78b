package org.outboxconnect.client.consumer.internal.processing.parallel;

import static org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedDatabase.require;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedLog.Handling;
import org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedLog.Logged;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Mode;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;

/**
 * One process with a real {@link KeyScheduler}, and models of the transactions that {@link Lane}
 * and {@link ParallelProcessor} run. Each transaction is one step, and so is each report to the
 * scheduler, so that anything can happen between the two.
 */
final class SimulatedMember {

  private static final int ATTEMPTS = 3;

  private final SchedulerSimulation world;
  private final SimulatedDatabase database;
  private final OpenPartitions<Logged> open;
  private final KeyScheduler<Logged> scheduler;

  /** The partitions that it believes to own, each with its position and its known checkpoint. */
  private final Map<TopicPartition, Batch.Commit> assigned = new LinkedHashMap<>();

  private final List<Running> lanes = new ArrayList<>();

  /** The next step of the batch in flight, or null. */
  private Runnable batchStep;

  private boolean isRestored;
  private boolean wasMemoryUsedUp;

  /** How many records have run alone. */
  int runsAlone;

  /** A running task. It has a report once its transaction has ended. */
  private static final class Running {
    final Task<Logged> task;
    final long startedAt;
    Runnable report;
    boolean isStopped;
    boolean hasBegun;

    /** Whether a crash would count as an attempt of the record. */
    boolean isCounted;

    Running(Task<Logged> task, long startedAt) {
      this.task = task;
      this.startedAt = startedAt;
      this.isCounted = task.mode() == Mode.ALONE;
    }

    boolean hangs() {
      Handling handling = task.record().event().handling();
      return handling == Handling.HANGS
          || (handling == Handling.HANGS_IN_ITS_TURN && !task.mode().isAhead());
    }
  }

  SimulatedMember(SchedulerSimulation world) {
    this.world = world;
    this.database = world.database;
    this.open = new OpenPartitions<>(world.threads, world.limit);
    this.scheduler = new KeyScheduler<>(open, world.threads, world.patience);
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
    } else if (scheduler.startRedrive(world.now)) {
      database.redrive(partitions(), world.now);
      scheduler.endRedrive();
    }
  }

  /** Does all that is due in one round of a {@link DelaySimulation}. */
  void round() {
    for (int batch = 0; batch < 3; batch++) {
      advanceBatch();
      endBatch();
    }
    for (int thread = 0; thread < world.threads; thread++) {
      startTask();
    }
    for (Running lane : List.copyOf(lanes)) {
      boolean isDuplicate = database.hasRow(lane.task.record());
      boolean hasReturned = world.now - lane.startedAt >= DelaySimulation.CALL && !lane.hangs();
      if (!lane.hasBegun || isDuplicate || hasReturned) {
        advance(lane);
      }
    }
  }

  boolean isRunning() {
    return !lanes.isEmpty();
  }

  boolean hangsOn(Logged record) {
    return lanes.stream().anyMatch(lane -> lane.task.record().equals(record) && lane.hangs());
  }

  private void startTask() {
    if (isRestored) {
      return;
    }
    Task<Logged> task = scheduler.next(world.now).orElse(null);
    if (task != null) {
      lanes.add(new Running(task, world.now));
      runsAlone += task.mode() == Mode.ALONE || task.mode() == Mode.BESIDE_OVERDUE_CALLS ? 1 : 0;
    }
    require(lanes.size() <= world.threads, "%d records run at once", lanes.size());
    require(
        lanes.size() < 2 || lanes.stream().noneMatch(lane -> lane.isCounted),
        "A crash would count against a record that may be innocent");
    List<Running> turns = lanes.stream().filter(lane -> !lane.task.mode().isAhead()).toList();
    require(turns.size() <= (world.threads + 1) / 2, "%d turns run at once", turns.size());
  }

  private void advance(Running lane) {
    if (!lane.hasBegun) {
      begin(lane);
    } else if (lane.report != null) {
      lanes.remove(lane);
      lane.report.run();
    } else {
      lane.report = lane.task.mode().isAhead() ? runAhead(lane) : runTurn(lane);
      if (world.isAlive(this)) {
        end(lane);
      }
      database.keep();
    }
  }

  /** Models what {@link CallNotes} stores before a call. */
  private void begin(Running lane) {
    lane.hasBegun = true;
    Logged record = lane.task.record();
    if (lane.task.mode().isAhead() && lane.task.isNoted()) {
      database.tables.calls.merge(record, 1, Integer::sum);
      if (lane.isCounted) {
        database.count(record, 1, null);
      }
      database.keep();
    }
  }

  private void end(Running lane) {
    takeBackAttempt(lane);
    if (lane.task.isNoted()) {
      database.tables.calls.remove(lane.task.record());
    }
  }

  private void takeBackAttempt(Running lane) {
    if (lane.isCounted && lane.hasBegun) {
      database.count(lane.task.record(), -1, null);
    }
    lane.isCounted = false;
  }

  private void stopWaitingFor(Task<Logged> suspect) {
    if (!world.has(SchedulerDefect.KEEPS_THE_ATTEMPT_OF_AN_OVERDUE_SUSPECT)) {
      lanes.stream().filter(lane -> lane.task.equals(suspect)).forEach(this::takeBackAttempt);
    }
    scheduler.stopWaitingFor(suspect);
  }

  private Runnable runAhead(Running lane) {
    Task<Logged> task = lane.task;
    Logged record = task.record();
    if (record.event().handling() == Handling.FILTERED) {
      return () -> scheduler.finished(task, Outcome.FILTERED);
    } else if (database.hasRow(record)) {
      boolean isTrusted =
          world.has(SchedulerDefect.TRUSTS_A_DUPLICATE_AS_THE_ONLY_PREDECESSOR) && !task.isNoted();
      return () -> scheduler.finished(task, isTrusted ? Outcome.APPLIED : Outcome.DUPLICATE);
    } else if (!task.predecessors().stream().allMatch(database::hasRow)
        && !world.has(SchedulerDefect.OMITS_THE_CHECK_OF_THE_PREDECESSORS)) {
      return restored(lane);
    } else if (record.event().handling() == Handling.FAILS_AHEAD
        || record.event().handling() == Handling.HANGS_IN_ITS_TURN) {
      return () -> scheduler.failed(task, world.now);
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
    if (record.event().handling() == Handling.WAITS) {
      return () -> scheduler.postponed(task, world.now + world.random.nextInt(100));
    }
    int attempts = database.historyOf(record).state().attempts();
    boolean isDeadLetter =
        tables.parked.contains(record)
            || attempts >= ATTEMPTS
            || database.isKeyParkedBefore(record);
    require(
        attempts < ATTEMPTS || record.event().handling() != Handling.SUCCEEDS,
        "The innocent %s has used up its attempts",
        record);
    if (isDeadLetter) {
      tables.parked.add(record);
    } else if (!database.isSettled(record)) {
      if (!callHandler(record)) {
        // A crash in a turn uses no attempt, because the next owner takes it back.
        if (world.isAlive(this)) {
          database.count(record, 1, "failed");
        }
        return () -> scheduler.postponed(task, world.now + world.random.nextInt(100));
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
    scheduler.overdueSuspect(world.now).ifPresent(this::stopWaitingFor);
    List<Pass<Logged>> passes = open.passes();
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
          passes.forEach(open::passed);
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
    if (records.isEmpty() || !open.wantsRecords(partition, scheduler.hasFreeThread())) {
      batchStep = this::commit;
      return;
    }
    beginLookup();
    Standing standing = open.standings().get(partition);
    long first = records.get(0).offset();
    long end = records.getLast().offset() + 1;
    Range row = database.progress(partition);
    boolean isInterrupted = standing == null && row.first() < row.end() && first < row.end();
    if (standing == null && !isInterrupted) {
      database.tables.progress.put(partition, new Range(first, first));
    }
    long crashedTo =
        isInterrupted && !world.has(SchedulerDefect.OVERLOOKS_A_FIRST_CRASH) ? row.end() : 0;
    database.mark(partition, Math.max(end, standing == null ? crashedTo : standing.crashedTo()));
    database.keep();
    List<Arrival<Logged>> arrivals = records.stream().map(this::arrivalOf).toList();
    batchStep =
        () -> {
          if (standing == null) {
            open.open(partition, first, Math.min(first, from.checkpoint()), crashedTo);
          }
          add(partition, arrivals, end);
          batchStep = this::commit;
        };
  }

  private void beginLookup() {
    open.beginLookup(assigned.size());
    wasMemoryUsedUp = isMemoryUsedUp();
  }

  private Arrival<Logged> arrivalOf(Logged record) {
    boolean hasOwnKey = world.has(SchedulerDefect.RUNS_THE_RECORDS_OF_A_KEY_TOGETHER);
    RecordHistory history = database.historyOf(record);
    return new Arrival<>(
        record.offset(),
        hasOwnKey ? "" + record.offset() : record.event().key(),
        record.event().bytes(),
        database.tables.parked.contains(record)
            || database.isKeyParkedBefore(record)
            || history.needsTurn(ATTEMPTS),
        world.has(SchedulerDefect.OVERLOOKS_A_SECOND_CRASH) ? 0 : history.crashes(),
        record);
  }

  private void add(TopicPartition partition, List<Arrival<Logged>> arrivals, long end) {
    if (world.has(SchedulerDefect.MISSES_A_DEAD_LETTER_DURING_THE_LOOKUP)) {
      beginLookup();
    }
    long position = open.add(partition, arrivals, end);
    assigned.put(partition, new Batch.Commit(position, assigned.get(partition).checkpoint()));
    if (!wasMemoryUsedUp) {
      require(position == end, "A poll of %s is cut within the limit of memory", partition);
    } else if (position > arrivals.get(0).offset()) {
      requireWithinReserve(partition);
    }
  }

  /** The last record may begin within the reserve, and end beyond it. */
  private void requireWithinReserve(TopicPartition partition) {
    List<Logged> inMemory = inMemory(partition, open.standings().get(partition));
    List<Logged> butLast = inMemory.subList(0, inMemory.size() - 1);
    require(
        butLast.size() * assigned.size() * 10 <= world.limit.records()
            && bytesOf(butLast) * assigned.size() * 10 <= world.limit.bytes(),
        "%d records of %s are in memory beyond the limit",
        inMemory.size(),
        partition);
  }

  private boolean isMemoryUsedUp() {
    List<Logged> all = new ArrayList<>();
    open.standings().forEach((partition, standing) -> all.addAll(inMemory(partition, standing)));
    return all.size() >= world.limit.records() || bytesOf(all) >= world.limit.bytes();
  }

  private List<Logged> inMemory(TopicPartition partition, Standing standing) {
    return world.log.between(partition, standing.committable(), standing.position());
  }

  private static long bytesOf(List<Logged> records) {
    return records.stream().mapToLong(record -> record.event().bytes()).sum();
  }

  private void report() {
    open.standings()
        .forEach((partition, standing) ->
            assigned.put(partition, new Batch.Commit(standing.position(), standing.checkpoint())));
  }

  private void commit() {
    boolean commitsPosition = world.has(SchedulerDefect.COMMITS_WHAT_IT_HAS_ONLY_READ);
    open.standings()
        .forEach((partition, standing) ->
            world.commit(
                this,
                partition,
                new Batch.Commit(
                    commitsPosition ? standing.position() : standing.committable(),
                    standing.checkpoint())));
  }

  private void readAgain() {
    commit();
    Map<TopicPartition, Standing> standings = open.standings();
    lanes.forEach(lane -> lane.isStopped = true);
    open.close(standings.keySet());
    isRestored = false;
    standings.forEach((partition, standing) -> {
      assigned.put(partition, new Batch.Commit(standing.committable(), standing.checkpoint()));
      database.mark(partition, standing.crashedTo());
    });
  }

  /**
   * Gives up a partition.
   *
   * @param isOrderly whether it waits for the running records, and commits; otherwise they continue
   *     beside the new owner
   */
  void revoke(TopicPartition partition, boolean isOrderly) {
    open.drain(List.of(partition));
    endBatch();
    if (isOrderly) {
      for (Running lane : List.copyOf(lanes)) {
        while (lanes.contains(lane)
            && lane.task.partition().equals(partition)
            && !lane.hangs()
            && world.isAlive(this)) {
          advance(lane);
        }
      }
      if (!world.isAlive(this)) {
        return;
      }
      commit();
      Standing standing = open.standings().get(partition);
      if (standing != null) {
        database.mark(partition, standing.crashedTo());
      }
    }
    lanes.forEach(lane -> lane.isStopped |= lane.task.partition().equals(partition));
    open.revoke(List.of(partition));
    assigned.remove(partition);
  }
}
