package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.simulation.MemoryServer.Obstacle;
import org.outboxconnect.simulation.Schedule.Action;

/**
 * Runs the CDC relay's production classes on one thread, between a database, a worker and a broker
 * in memory. A seed fixes the setup and every step. {@link Ledger} checks the guarantees after each
 * step; when the faults stop, everything has to be delivered, and the tables have to be empty. An
 * operator then resolves only invalid events, and those without an automatic retry. Finally, a
 * {@link DelayPhase} checks that one more fault delays only what it affects, and the sweep has to
 * find a missed row.
 */
final class CdcSimulation {

  /** One of this many seeds concentrates on outages of the SMTs. */
  private static final int SMT_OUTAGE_SEEDS = 8;

  /** One of this many seeds concentrates on backlogs, with a slot that loses nothing. */
  static final int DRAIN_SEEDS = 8;

  private static final int STEPS_WITH_FAULTS = 1_500;
  private static final int MAX_STEPS_TO_DRAIN = 200_000;

  private final long seed;
  private final boolean parks;
  private final Defect defect;
  private final Schedule schedule;
  private final CdcConfig config;
  private final MemoryServer server;
  private final StreamFaults faults;
  private final Operator operator;
  private final MemoryBroker broker = new MemoryBroker();
  private final Ledger ledger;

  /** The only worker, or that of task 0. */
  private final MemoryWorker worker;

  private final Workers workers;
  private final boolean hasStandby;
  private final Writers writers;
  private final int pageRows;
  private final int interleavedPercent;
  private final List<Action> actions = new ArrayList<>();

  /** How often a row is removed directly after the relay has proven that none was. */
  private int removesAfterProofPercent;

  private MemoryServer.Copy backup;

  CdcSimulation(long seed, Defect defect) {
    this(seed, defect, false);
  }

  CdcSimulation(long seed, Defect defect, boolean hasStandby) {
    this.seed = seed;
    this.hasStandby = hasStandby;
    this.defect = defect;
    this.schedule = new Schedule(seed);
    this.parks = schedule.chance(85);
    boolean isExactlyOnce = schedule.chance(30) && !hasStandby;
    this.config = config(parks, isExactlyOnce);
    this.server =
        new MemoryServer(
            schedule::micros, schedule.oneOf(List.of(MemoryServer.Standby.values())), defect);
    this.ledger = new Ledger(server, isExactlyOnce);
    this.operator = new Operator(server, schedule, ledger);
    this.faults = new StreamFaults(server, schedule);
    server.onHeartbeat = ledger::checkAcknowledgedTime;
    MemoryWorker.Database database = new MemoryWorker.Database(server, this::connect, this::wrap);
    this.worker =
        new MemoryWorker(
            config,
            hasStandby ? Integer.valueOf(0) : null,
            null,
            database,
            broker,
            schedule,
            ledger);
    this.workers = new Workers(schedule);
    workers.add(worker);
    if (hasStandby) {
      workers.add(new MemoryWorker(config, 1, worker, database, broker, schedule, ledger));
    }
    this.pageRows = schedule.between(1, 4);
    this.interleavedPercent = schedule.oneOf(List.of(0, 10, 30));
    schedule.note(
        "parks: %s, exactly-once: %s, standby: %s, page: %d"
            .formatted(parks, isExactlyOnce, server.standby, pageRows));
    this.writers = new Writers(server, schedule, ledger, parks);
    broker.hidesMinInSync = !isExactlyOnce && schedule.chance(30);
    broker.topicWithLowLimit = worker.hasMetrics && schedule.chance(10) ? "invoice" : null;
    broker.changesKeys = schedule.chance(15);
    server.backlogRows = schedule.oneOf(List.of(3, 10, Integer.MAX_VALUE));
    addWork();
    if (seed % DRAIN_SEEDS == 2) {
      addFaultsOfDrain();
    } else if (seed % 2 != 0) {
      addFaultsOfStream();
    } else if (seed % SMT_OUTAGE_SEEDS == 4) {
      addSmtOutages();
    } else {
      addFaults();
      inSomeSeeds(30, 3, this::lockTable);
      inSomeSeeds(35, 1, faults::loseSlot);
    }
    if (hasStandby) {
      addFaultsOfWorkers();
    }
  }

  static CdcConfig config(boolean parks, boolean isExactlyOnce) {
    Map<String, String> settings = new HashMap<>();
    for (String required :
        List.of("database.hostname", "database.dbname", "database.user", "topic.prefix")) {
      settings.put(required, "outbox");
    }
    settings.put("max.batch.size", "12"); // so that small batches count as a backlog too
    settings.put("heartbeat.interval.ms", "1000");
    settings.put("retriable.restart.connector.wait.ms", "250");
    settings.put("exactly.once.support", isExactlyOnce ? "required" : "requested");
    settings.put("key.converter", "org.apache.kafka.connect.storage.StringConverter");
    settings.put("value.converter", "org.apache.kafka.connect.storage.StringConverter");
    settings.put("transforms", "guard,outbox");
    settings.put("transforms.guard.type", "org.outboxconnect.smt.OutboxGuard");
    settings.put("transforms.guard.on.violation", parks ? "park" : "fail");
    settings.put("transforms.guard.payload.max.bytes", Integer.toString(Event.GUARD_LIMIT));
    settings.put("transforms.guard.topic.pattern", "${aggregate_type}");
    settings.put("transforms.outbox.table.field.event.key", "aggregate_id");
    settings.put("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
    settings.put("transforms.outbox.route.by.field", "aggregate_type");
    settings.put("transforms.outbox.route.topic.replacement", "${routedByValue}");
    return new CdcConfig(settings);
  }

  private MemoryStore connect() {
    return new MemoryStore(server, schedule, config, pageRows);
  }

  private CdcStore wrap(CdcStore connection) {
    return new StoreCalls(this::interleave, schedule, defect).wrap(CdcStore.class, connection);
  }

  /** Each seed has its own speeds, so that some have a backlog, a slow broker or a slow standby. */
  private void addWork() {
    actions.add(new Action(200, workers.onOne(MemoryWorker::runTaskThread)));
    sometimes(40, workers.onOne(MemoryWorker::runBackgroundThread));
    sometimes(80, workers.onOne(MemoryWorker::transmit));
    sometimes(80, workers.onOne(MemoryWorker::acknowledge));
    sometimes(20, workers.onOne(MemoryWorker::flushOffsets));
    sometimes(10, workers.onOne(MemoryWorker::watch));
    sometimes(20, writers::write);
    sometimes(15, writers::endTransaction);
    sometimes(15, () -> server.replicate(schedule.between(1, 8)));
    sometimes(15, server::synchronizeSlot);
    sometimes(2, server::checkpoint);
    sometimes(3, schedule.chance(60) ? operator::resolveEvent : operator::resolveEventThatNeedsIt);
    sometimes(3, this::repairTopics);
    sometimes(4, this::releaseLock);
    sometimes(4, worker::deleteOffsetOfOtherHistory);
    sometimes(6, faults::repair);
    sometimes(1, operator::clearGap);
  }

  private void sometimes(int weight, Runnable action) {
    actions.add(new Action(weight * schedule.oneOf(List.of(1, 2, 4)), action));
  }

  private void kill() {
    workers.onOne(hasStandby ? MemoryWorker::die : MemoryWorker::kill).run();
  }

  private void addFaultsOfWorkers() {
    ledger.taskFroze(); // A task that has lost the lock can still send.
    sometimes(10, workers.onOne(MemoryWorker::keepLockAlive));
    sometimes(4, workers.onOne(MemoryWorker::comeBack));
    inSomeSeeds(80, 1, () -> workers.freezeOne(this::step));
    inSomeSeeds(
        30, 1, schedule.noted("end a lock's connection", workers.onOne(MemoryWorker::loseLock)));
  }

  /** Two valid events of a topic are rarely parked together beside other faults. */
  private void addSmtOutages() {
    sometimes(6, () -> worker.chain.set(MemoryChain.Outage.OF_SMT));
    sometimes(6, this::repairTopics);
    inSomeSeeds(50, 2, schedule.noted("5 seconds pass", () -> schedule.blockFor(5_000)));
    inSomeSeeds(30, 2, this::kill);
    if (schedule.chance(40)) {
      worker.chain.dropSeenEvents();
      operator.beforeResolving = worker.chain::forget;
    }
  }

  private void addFaultsOfDrain() {
    server.backlogRows = schedule.between(1, 3);
    writers.invisiblePercent = schedule.oneOf(List.of(0, 30, 100));
    sometimes(schedule.oneOf(List.of(1, 10)), writers::finishCommit);
    sometimes(schedule.between(1, 2), this::kill);
    inSomeSeeds(30, 1, writers::writeOnlyToWal);
    removesAfterProofPercent = schedule.oneOf(List.of(0, 20, 20));
    inSomeSeeds(30, 1, this::hinderStream);
    sometimes(2, faults::freeStream);
  }

  /** Each seed has only some kinds of fault, or they would hide each other's effects. */
  private void addFaults() {
    inSomeSeeds(70, 5, this::kill);
    inSomeSeeds(25, 3, workers.onOne(MemoryWorker::interruptNextBatch));
    inSomeSeeds(40, 3, workers.onOne(each -> each.stop("it is restarted")));
    inSomeSeeds(
        40,
        3,
        schedule.noted("end the task's connections", workers.onOne(MemoryWorker::disconnect)));
    inSomeSeeds(40, 2, () -> breakTopic(Access.DENIED));
    inSomeSeeds(30, 2, () -> breakTopic(Access.MISSING));
    inSomeSeeds(30, 2, () -> breakTopic(Access.UNAVAILABLE));
    inSomeSeeds(40, 3, this::stallPartition);
    inSomeSeeds(15, 1, this::denyAllTopics);
    inSomeSeeds(25, 2, worker::loseConnector);
    inSomeSeeds(25, 2, worker::loseMessages);
    inSomeSeeds(30, 3, worker::failRequestedStarts);
    inSomeSeeds(30, 2, schedule.noted("5 seconds pass", () -> schedule.blockFor(5_000)));
    inSomeSeeds(
        30, 2, () -> worker.chain.set(schedule.oneOf(List.of(MemoryChain.Outage.values()))));
    inSomeSeeds(40, 2, schedule.noted("crash the server", server::crash));
    inSomeSeeds(20, 3, this::backUpOrRestore);
    inSomeSeeds(
        server.standby == MemoryServer.Standby.NONE ? 0 : 50,
        2,
        () -> replaceServer("promote the standby", server::promoteStandby));
  }

  /** The faults that keep a row from arriving through the slot, or from being settled. */
  private void addFaultsOfStream() {
    sometimes(15, writers::finishCommit);
    sometimes(10, worker::runZombie);
    if (schedule.chance(60)) {
      addFaults();
    } else {
      inSomeSeeds(70, 3, this::kill);
    }
    writers.invisiblePercent = schedule.oneOf(List.of(0, 30, 100));
    writers.missedPercent = schedule.oneOf(List.of(0, 0, 0, 10));
    // While a table is locked, the relay sends events without looking for missed rows.
    inSomeSeeds(writers.missedPercent == 0 ? 30 : 0, 3, this::lockTable);
    inSomeSeeds(50, 1, faults::loseSlot);
    inSomeSeeds(40, 1, faults::advanceSlot);
    inSomeSeeds(20, 1, faults::giveUpSlot);
    inSomeSeeds(40, 2, faults::breakPublication);
    inSomeSeeds(20, 2, faults::keepRows);
    inSomeSeeds(50, 1, this::hinderStream);
    sometimes(1, faults::freeStream);
    inSomeSeeds(hasStandby ? 0 : 30, 2, worker::freeze);
    inSomeSeeds(3, 1, writers::loadOldRow);
  }

  /** Under exactly-once, an unknown error fails the task. */
  private void hinderStream() {
    faults.hinderStream(
        schedule.oneOf(
            config.requiresExactlyOnce()
                ? List.of(Obstacle.STALL, Obstacle.OTHER_READER)
                : List.of(Obstacle.STALL, Obstacle.OTHER_READER, Obstacle.UNKNOWN_ERROR)));
  }

  private void inSomeSeeds(int percent, int weight, Runnable fault) {
    if (schedule.chance(percent)) {
      sometimes(weight, fault);
    }
  }

  private void replaceServer(String step, Runnable fault) {
    fault.run();
    backup = null;
    schedule.note("%s: the WAL ends at %d, %s".formatted(step, server.flushedLsn(), server.slot()));
    ledger.historyChanged();
  }

  private void backUpOrRestore() {
    MemoryServer.Copy copy = backup;
    if (copy == null) {
      backup = server.backUp();
    } else {
      replaceServer("restore a snapshot", () -> server.restore(copy));
    }
  }

  private void breakTopic(Access access) {
    String topic = schedule.oneOf(Writers.AGGREGATE_TYPES);
    schedule.note("topic " + topic + " is " + access);
    broker.set(topic, access);
  }

  private void stallPartition() {
    TopicPartition partition =
        schedule.chance(25)
            ? new TopicPartition(heartbeatTopic(), 0)
            : new TopicPartition(
                schedule.oneOf(Writers.AGGREGATE_TYPES),
                schedule.between(0, MemoryBroker.PARTITIONS - 1));
    MemoryBroker.Stall stall = schedule.oneOf(List.of(MemoryBroker.Stall.values()));
    schedule.note("partition " + partition + " is " + stall);
    broker.stall(partition, stall);
  }

  private void lockTable() {
    TableLocks.Table table = schedule.oneOf(List.of(TableLocks.Table.values()));
    schedule.note("lock table " + table);
    server.locks.lock(table);
  }

  private void releaseLock() {
    server.locks.release().ifPresent(table -> schedule.note("unlock table " + table));
  }

  private String heartbeatTopic() {
    return new ConnectorModel(config.given()).heartbeatTopic();
  }

  private void denyAllTopics() {
    schedule.note("all topics are denied");
    Writers.AGGREGATE_TYPES.forEach(topic -> broker.set(topic, Access.DENIED));
    broker.set(heartbeatTopic(), Access.DENIED);
  }

  private void repairTopics() {
    worker.chain.set(MemoryChain.Outage.NONE);
    worker.repairRestarts();
    if (broker.repairTopics()) {
      schedule.note("repair the topics");
    }
  }

  /** Between two calls of the task. */
  private void interleave() {
    ledger.checkNothingIsLost();
    if (removesAfterProofPercent > 0
        && schedule.steps().getLast().equals("check the proof")
        && schedule.chance(removesAfterProofPercent)) {
      writers.writeOnlyToWal();
    }
    while (schedule.chance(interleavedPercent)) {
      step();
    }
  }

  private void step() {
    schedule.blockFor(schedule.between(0, 10));
    schedule.runOneOf(actions);
    ledger.checkNothingIsLost();
  }

  /** Throws an error with the seed and its steps if a guarantee does not hold. */
  Ledger run() {
    try {
      for (int step = 0; step < STEPS_WITH_FAULTS; step++) {
        step();
      }
      drain();
      ledger.checkGaps();
      server.backlogRows = Integer.MAX_VALUE;
      if (hasStandby) {
        checkTakeover();
      } else {
        checkDelays();
        checkSweep();
      }
      return ledger;
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(
          "Seed %d: %s. Repeat it with -Dsimulation.first=%d -Dsimulation.seeds=1. Its steps:%n%s%nSeed %d: %s"
              .formatted(
                  seed,
                  failure.getMessage(),
                  seed,
                  String.join("\n", schedule.steps()),
                  seed,
                  failure.getMessage()),
          failure);
    }
  }

  /** Runs only {@link DelayPhase#runBesideSlowStream}, and then delivers the rest. */
  List<Integer> runBesideSlowStream() {
    actions.clear();
    actions.add(new Action(1, workers.onOne(MemoryWorker::acknowledge)));
    server.backlogRows = 8;
    List<Integer> returns =
        new DelayPhase(schedule, server, broker, worker, writers, ledger).runBesideSlowStream();
    faults.freeStream();
    drain();
    return returns;
  }

  private void drain() {
    schedule.note("the faults and the writers stop");
    removesAfterProofPercent = 0;
    workers.all().forEach(MemoryWorker::comeBack);
    releaseLock();
    repairTopics();
    addOnlyHealthyWork();
    if (server.obstacle != Obstacle.NONE && !config.requiresExactlyOnce()) {
      schedule.note("only the stream's obstacle stays");
      runUntil(() -> ledger.outstanding().isEmpty());
    }
    faults.freeStream();
    // Kafka cannot end a transaction that has a record for an unavailable partition.
    if (parks && !config.requiresExactlyOnce() && schedule.chance(20)) {
      drainBesideUnavailableTopic();
    }
    runUntil(this::isDrained);
  }

  private void addOnlyHealthyWork() {
    actions.clear();
    actions.add(new Action(6, workers.onOne(MemoryWorker::runTaskThread)));
    Stream.<Runnable>of(
            workers.onOne(MemoryWorker::transmit), workers.onOne(MemoryWorker::acknowledge))
        .forEach(work -> actions.add(new Action(3, work)));
    Stream.<Runnable>of(
            workers.onOne(MemoryWorker::runBackgroundThread),
            workers.onOne(MemoryWorker::flushOffsets),
            workers.onOne(MemoryWorker::watch),
            () -> server.replicate(8),
            operator::resolveEventThatNeedsIt,
            worker::deleteOffsetOfOtherHistory,
            faults::repair,
            writers::finishCommit,
            writers::endTransaction)
        .forEach(work -> actions.add(new Action(1, work)));
    if (hasStandby) {
      actions.add(new Action(1, workers.onOne(MemoryWorker::keepLockAlive)));
    }
  }

  /** Whether no row is left, and the relay streams its slot again. */
  private boolean isDrained() {
    return server.tables().areDrained()
        && server.writers().isEmpty()
        && server.isStreamable()
        && server.slotReader() != null
        && !ledger.awaitsSlot()
        && server.reportedObstacle == null
        && server.tables().baseline != null
        && server.tables().baseline.position() != Baseline.INFINITE
        && ledger.outstanding().isEmpty();
  }

  /** The standby alone must deliver the next event, and return to the slot. */
  private void checkTakeover() {
    workers.all().forEach(MemoryWorker::restartFailedTask);
    schedule.note("the reader's worker dies for good");
    workers.all().stream().filter(MemoryWorker::isReader).toList().forEach(MemoryWorker::die);
    commitPassingEvent();
    runUntil(this::isDrained);
  }

  private void checkDelays() {
    List<Supplier<DelayPhase.Disruption>> disruptions = disruptions();
    if (disruptions.isEmpty()) {
      return;
    }
    // These run between the calls of a poll. The phase itself schedules everything else.
    actions.clear();
    actions.add(new Action(1, workers.onOne(MemoryWorker::transmit)));
    actions.add(new Action(1, workers.onOne(MemoryWorker::acknowledge)));
    new DelayPhase(schedule, server, broker, worker, writers, ledger)
        .run(schedule.oneOf(disruptions).get());
    addOnlyHealthyWork();
    runUntil(this::isDrained);
  }

  /**
   * Lets the slot miss the last row. Only the sweep can find it, because no later row shows a gap,
   * and no other fault makes the relay read the table.
   */
  private void checkSweep() {
    writers.loadNewRow();
    runUntil(this::isDrained);
  }

  /** The faults that must not delay other events in this seed's setup. */
  private List<Supplier<DelayPhase.Disruption>> disruptions() {
    List<Supplier<DelayPhase.Disruption>> disruptions = new ArrayList<>();
    if (!config.requiresExactlyOnce()) { // a transaction cannot end beside a stalled partition
      disruptions.add(() -> new StalledPartition(schedule, broker, worker, heartbeatTopic()));
    }
    disruptions.add(() -> new LockedTable(schedule, server.locks));
    if (parks) { // otherwise an operator restarts a failed task
      disruptions.add(() -> new HinderedRestart(schedule, broker, worker, heartbeatTopic()));
    }
    return disruptions;
  }

  private void drainBesideUnavailableTopic() {
    schedule.note("only topic order stays unavailable");
    broker.set("order", Access.UNAVAILABLE);
    writers.commitValidEvent("order");
    writers.commitValidEvent("invoice");
    runUntil(() ->
        ledger.outstanding().stream().allMatch(event -> event.aggregateType().equals("order")));
    repairTopics();
  }

  private void runUntil(BooleanSupplier isDone) {
    int stepOfSecondEvent = -1;
    for (int step = 0; !isDone.getAsBoolean(); step++) {
      if (step == MAX_STEPS_TO_DRAIN) {
        throw new AssertionError(
            "The relay does not finish, and has not delivered " + ledger.outstanding());
      } else if (workers.all().stream().anyMatch(MemoryWorker::takeLongBackoff)) {
        commitPassingEvent();
        // The task that delivers it can be restarted for its metrics before it retries the suspect.
        stepOfSecondEvent = step + schedule.between(1, 1_000);
      } else if (step == stepOfSecondEvent) {
        commitPassingEvent();
      }
      step();
    }
  }

  /** Only an event that passes tells failing events from an outage. */
  private void commitPassingEvent() {
    writers.commitValidEvent(
        broker.is("order", Access.UNAVAILABLE)
            ? "invoice"
            : schedule.oneOf(Writers.AGGREGATE_TYPES));
  }

  List<String> steps() {
    return schedule.steps();
  }
}
