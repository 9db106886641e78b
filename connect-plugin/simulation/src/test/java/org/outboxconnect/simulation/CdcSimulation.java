package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.simulation.Ledger.Setback;
import org.outboxconnect.simulation.MemoryServer.Obstacle;
import org.outboxconnect.simulation.Schedule.Action;

/**
 * Runs the CDC relay's production classes on one thread, between a database, a worker and a broker
 * in memory. A seed fixes the setup and every step. {@link Ledger} checks the guarantees after each
 * step; when the faults stop, everything has to be delivered, and the tables have to be empty. An
 * operator then resolves only invalid events, and those without an automatic retry. Finally, a
 * {@link DelayPhase} checks that one more fault delays only what it affects, and the relay has to
 * find a row that was loaded at a closed position.
 */
final class CdcSimulation {

  /** Among this many seeds, one concentrates on outages of the SMTs, and two on exactly-once. */
  private static final int KINDS_OF_SEEDS = 8;

  private static final int STEPS_WITH_FAULTS = 1_500;
  private static final int MAX_STEPS_TO_DRAIN = 100_000;

  private final long seed;
  private final boolean parks;
  private final Schedule schedule;
  private final CdcConfig config;
  private final Wire wire;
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

  private int pausesPercent;
  private MemoryServer.Copy backup;

  CdcSimulation(long seed, Defect defect) {
    this(seed, defect, false);
  }

  CdcSimulation(long seed, Defect defect, boolean hasStandby) {
    this.seed = seed;
    this.hasStandby = hasStandby;
    this.schedule = new Schedule(seed);
    this.parks = schedule.chance(85);
    boolean isAboutExactlyOnce = seed % (KINDS_OF_SEEDS / 2) == 2 && !hasStandby;
    boolean isExactlyOnce = isAboutExactlyOnce || (schedule.chance(20) && !hasStandby);
    this.config = config(parks, isExactlyOnce && schedule.chance(50));
    this.wire = new Wire(config);
    this.server =
        new MemoryServer(
            schedule::micros, schedule.oneOf(List.of(MemoryServer.Standby.values())), defect);
    this.ledger = new Ledger(server, isExactlyOnce);
    this.operator = new Operator(server, schedule, ledger);
    this.faults = new StreamFaults(server, schedule);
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
    this.pausesPercent = schedule.oneOf(List.of(0, 0, 2));
    this.interleavedPercent = schedule.oneOf(List.of(0, 10, 30));
    schedule.note(
        "parks: %s, exactly-once: %s, standby: %s, page: %d"
            .formatted(parks, isExactlyOnce, server.standby, pageRows));
    this.writers = new Writers(server, schedule, ledger, parks);
    broker.hidesMinInSync = !isExactlyOnce && schedule.chance(30);
    broker.topicWithLowLimit = worker.hasMetrics && schedule.chance(10) ? "invoice" : null;
    broker.changesKeys = schedule.chance(15);
    addWork();
    if (isAboutExactlyOnce) {
      addFaultsOfExactlyOnce();
    } else if (seed % 2 != 0) {
      addFaultsOfReading();
    } else if (seed % KINDS_OF_SEEDS == 4) {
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

  static CdcConfig config(boolean parks, boolean requiresExactlyOnce) {
    Map<String, String> settings = new HashMap<>();
    for (String required :
        List.of("database.hostname", "database.dbname", "database.user", "topic.prefix")) {
      settings.put(required, "outbox");
    }
    settings.put("heartbeat.interval.ms", "1000");
    settings.put("retriable.restart.connector.wait.ms", "250");
    settings.put("exactly.once.support", requiresExactlyOnce ? "required" : "requested");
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
    return new MemoryStore(server, schedule, ledger, wire, pageRows);
  }

  private CdcStore wrap(MemoryStore connection) {
    return new StoreCalls(connection, this::interleave).wrap();
  }

  /** Each seed has its own speeds, so that some have a backlog, a slow broker or a slow standby. */
  private void addWork() {
    actions.add(new Action(200, workers.onOne(MemoryWorker::runTaskThread)));
    sometimes(50, workers.onOne(MemoryWorker::runBackgroundThread));
    sometimes(80, workers.onOne(MemoryWorker::transmit));
    sometimes(80, workers.onOne(MemoryWorker::acknowledge));
    sometimes(20, workers.onOne(MemoryWorker::flushOffsets));
    sometimes(10, workers.onOne(MemoryWorker::watch));
    sometimes(20, writers::write);
    sometimes(15, writers::endTransaction);
    sometimes(20, writers::finishCommit);
    sometimes(5, server::flush);
    sometimes(15, () -> server.replicate(schedule.between(1, 8)));
    sometimes(15, server::synchronizeSlot);
    sometimes(2, server::checkpoint);
    sometimes(3, schedule.chance(60) ? operator::resolveEvent : operator::resolveEventThatNeedsIt);
    sometimes(3, this::repairTopics);
    sometimes(4, this::releaseLock);
    sometimes(4, worker::deleteOffsetOfOtherHistory);
    sometimes(2, faults::repair);
    sometimes(4, this::repairTables);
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

  /** Tasks are killed during backlogs, without a slot, and while they release held events. */
  private void addFaultsOfExactlyOnce() {
    sometimes(schedule.between(1, 4), this::kill);
    inSomeSeeds(60, 10, writers::write);
    inSomeSeeds(50, 1, faults::loseSlot);
    inSomeSeeds(60, 2, () -> breakTopic(Access.MISSING));
    inSomeSeeds(40, 2, this::disconnect);
    addFaultsOfServer();
  }

  /** Each seed has only some kinds of fault, or they would hide each other's effects. */
  private void addFaults() {
    inSomeSeeds(70, 5, this::kill);
    inSomeSeeds(25, 3, workers.onOne(MemoryWorker::interruptNextBatch));
    inSomeSeeds(40, 3, workers.onOne(each -> each.stop("it is restarted")));
    inSomeSeeds(40, 3, this::disconnect);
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
    addFaultsOfServer();
  }

  private void addFaultsOfServer() {
    inSomeSeeds(40, 2, () -> setBack(Setback.CRASH, server::crash));
    inSomeSeeds(20, 3, this::backUpOrRestore);
    inSomeSeeds(
        server.standby == MemoryServer.Standby.NONE ? 0 : 50,
        2,
        () -> setBack(Setback.PROMOTION, server::promoteStandby));
  }

  /** The faults of the stream and the sequences, and those that keep a row from being settled. */
  private void addFaultsOfReading() {
    sometimes(10, worker::runZombie);
    if (schedule.chance(50)) {
      addFaults();
    } else {
      inSomeSeeds(50, 3, this::kill);
    }
    server.disturbedPercent = schedule.oneOf(List.of(0, 10, 40));
    inSomeSeeds(30, 3, this::lockTable);
    inSomeSeeds(30, 1, faults::loseSlot);
    inSomeSeeds(30, 1, faults::advanceSlot);
    inSomeSeeds(30, 1, faults::breakPublication);
    inSomeSeeds(40, 1, faults::hinderStream);
    inSomeSeeds(20, 2, schedule.noted("a trigger keeps the rows", () -> server.keepsRows = true));
    inSomeSeeds(30, 10, writers::restartSequence);
    inSomeSeeds(15, 2, writers::cacheSequence);
    inSomeSeeds(hasStandby ? 0 : 20, 2, worker::freeze);
  }

  private void disconnect() {
    schedule.note("end the task's connections");
    workers.onOne(MemoryWorker::disconnect).run();
  }

  private void inSomeSeeds(int percent, int weight, Runnable fault) {
    if (schedule.chance(percent)) {
      sometimes(weight, fault);
    }
  }

  private void setBack(Setback setback, Runnable fault) {
    fault.run();
    backup = setback == Setback.CRASH ? backup : null;
    schedule.note("%s: the WAL ends at %d".formatted(setback, server.flushedLsn()));
    writers.reconnect();
    ledger.setBack(setback);
  }

  private void backUpOrRestore() {
    MemoryServer.Copy copy = backup;
    if (copy == null) {
      backup = server.backUp();
    } else {
      setBack(Setback.RESTORE, () -> server.restore(copy));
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

  private void repairTables() {
    server.keepsRows = false;
    writers.repairSequences();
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
    // A thread can pause for long, as in a garbage collection.
    for (int left = schedule.chance(pausesPercent) ? 30 : 0; left > 0; left--) {
      step();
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
      if (hasStandby) {
        checkTakeover();
      } else {
        checkDelays();
        checkLoadedRow();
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

  private void drain() {
    schedule.note("the faults and the writers stop");
    pausesPercent = 0;
    workers.all().forEach(MemoryWorker::comeBack);
    releaseLock();
    repairTopics();
    addOnlyHealthyWork();
    if (server.obstacle != Obstacle.NONE || !server.isStreamable()) {
      schedule.note("only the stream's faults stay");
      runUntil(() -> ledger.outstanding().isEmpty());
    }
    faults.repair();
    server.disturbedPercent = 0;
    // Kafka cannot end a transaction that has a record for an unavailable partition.
    if (parks && !ledger.isExactlyOnce && schedule.chance(20)) {
      drainBesideUnavailableTopic();
    }
    runUntil(this::isDrained);
  }

  private void addOnlyHealthyWork() {
    actions.clear();
    actions.add(new Action(6, workers.onOne(MemoryWorker::runTaskThread)));
    Stream.<Runnable>of(
            workers.onOne(MemoryWorker::transmit),
            workers.onOne(MemoryWorker::acknowledge),
            workers.onOne(MemoryWorker::runBackgroundThread))
        .forEach(work -> actions.add(new Action(3, work)));
    Stream.<Runnable>of(
            workers.onOne(MemoryWorker::flushOffsets),
            workers.onOne(MemoryWorker::watch),
            () -> server.replicate(8),
            operator::resolveEventThatNeedsIt,
            worker::deleteOffsetOfOtherHistory,
            this::repairTables,
            server::flush,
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
        && server.writers.isEmpty()
        && MemoryServer.OUTBOXES.stream().allMatch(each -> server.sequence(each.oid()).isOrdered())
        && server.slotReader != null
        && server.reportedObstacle == null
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
    // These run between the calls of a poll. The phase itself schedules everything else.
    actions.clear();
    actions.add(new Action(1, workers.onOne(MemoryWorker::transmit)));
    actions.add(new Action(1, workers.onOne(MemoryWorker::acknowledge)));
    new DelayPhase(schedule, server, broker, worker, writers, ledger)
        .run(schedule.oneOf(disruptions()).get());
    addOnlyHealthyWork();
    runUntil(this::isDrained);
  }

  /** Only the search of the closed positions, which is due every ten minutes, can find this row. */
  private void checkLoadedRow() {
    writers.loadRow();
    schedule.blockFor(TimeUnit.MINUTES.toMillis(10));
    runUntil(() -> ledger.outstanding().isEmpty());
  }

  /** The faults that must not delay other events in this seed's setup. */
  private List<Supplier<DelayPhase.Disruption>> disruptions() {
    List<Supplier<DelayPhase.Disruption>> disruptions = new ArrayList<>();
    if (!ledger.isExactlyOnce) { // a transaction cannot end beside a stalled partition
      disruptions.add(() -> new StalledPartition(schedule, broker, worker, heartbeatTopic()));
    }
    disruptions.add(() -> faults);
    disruptions.add(() -> new SlowBacklog(schedule, writers, ledger));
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
