package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.SimulatedTask;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.connect.internal.delivery.SimulatedDelivery;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.restart.SimulatedConnector;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.kafka.TopicFacts;

/**
 * A Connect worker that runs one task after another, and stores their offsets. A task that Kafka or
 * the chain has failed stays failed until it has asked for a successor. Only under the policy
 * {@code fail} does an operator restart it.
 */
final class MemoryWorker implements SimulatedDelivery.Worker {

  /** Unwinds the calls of a task that has been killed in the middle of them. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;

    Killed() {
      super(null, null, false, false);
    }
  }

  private static final class InterruptedPoll extends RuntimeException {
    private static final long serialVersionUID = 1;

    InterruptedPoll() {
      super("a poll has failed before the gate had its records");
    }
  }

  private interface TaskCall {
    void run() throws InterruptedException;
  }

  /** The server, and how a task reaches it. */
  record Database(
      MemoryServer server, Supplier<MemoryStore> connect, Function<MemoryStore, CdcStore> wrap) {}

  private record Zombie(SimulatedTask task, MemoryProducer producer, List<SteppedThread> threads) {}

  private record Delayed(long atNanos, Runnable work) {}

  /** Connect waits this long for a task whose producer cannot flush. */
  private static final long GRACEFUL_STOP_MILLIS = 5_000;

  final MemoryChain chain;
  final boolean hasMetrics;
  final SimulatedConnector connector;

  private final CdcConfig config;
  private final boolean parks;
  private final MemoryTaskThread.Habits habits;
  private final Database database;

  /** The task's index, or null if the connector has one task. */
  private final Integer index;

  private final MemoryBroker broker;
  private final Schedule schedule;
  private final Ledger ledger;
  private final List<SteppedThread> threads = new ArrayList<>();
  private final List<Delayed> delayed = new ArrayList<>();
  private final AtomicReference<Position> storedOffset;
  private final List<MemoryStore> connections = new ArrayList<>();
  private final List<MemoryReaderLock> locks = new ArrayList<>();
  private boolean isDown;
  private Map<String, String> taskSettings = Map.of();
  private boolean isStartRequested;
  private boolean failsRequestedStarts;
  private boolean isConnectorLost;
  private int failedStarts;
  private boolean needsOffsetReset;
  private boolean isFailed;
  private SimulatedDelivery surroundings;
  private MemoryProducer producer;
  private MemoryTaskThread thread;
  private SimulatedTask task;
  private Zombie zombie;
  private boolean interruptsNextBatch;
  private int callsInProgress;
  private int failures;
  private int requestedRestarts;
  private int bufferCapacity = Integer.MAX_VALUE;

  /**
   * @param first the worker of task 0, whose cluster this one joins; null if this is that worker
   */
  MemoryWorker(
      CdcConfig config,
      Integer index,
      MemoryWorker first,
      Database database,
      MemoryBroker broker,
      Schedule schedule,
      Ledger ledger) {
    this.config = config;
    this.parks = new ConnectorModel(config.given()).parks();
    this.database = database;
    this.index = index;
    this.broker = broker;
    this.schedule = schedule;
    this.ledger = ledger;
    if (first == null) {
      this.storedOffset = new AtomicReference<>(Position.NONE);
      this.connector = new SimulatedConnector(schedule, this::reconfigure);
      this.chain = new MemoryChain(schedule.chance(70));
      this.hasMetrics = schedule.chance(75);
      this.habits =
          new MemoryTaskThread.Habits(
              schedule.oneOf(List.of(0, 0, 0, 0, 1, 30)), schedule.chance(20), schedule.chance(50));
    } else {
      this.storedOffset = first.storedOffset;
      this.connector = first.connector;
      this.chain = first.chain;
      this.hasMetrics = first.hasMetrics;
      this.habits = first.habits;
    }
    schedule.note(habits + ", metrics: " + hasMetrics);
  }

  /** Does what the task's thread does next. */
  void runTaskThread() {
    if (index != null && callsInProgress == 0) {
      applyTaskSettings(); // Each of two workers learns of a restart in its own time.
    }
    if (callsInProgress > 0 || isFailed || isDown) {
      return;
    } else if (task == null) {
      start();
    } else if (thread.hasBatch()) {
      run(() -> thread.send(task, surroundings.link));
    } else if (producer.hasFailed()) {
      fail("Kafka has failed it");
    } else if (ledger.isExactlyOnce && !producer.isEmpty()) {
      producer
          .commitTransaction()
          .ifPresent(offset -> {
            task.commitTransaction();
            store(offset);
          });
    } else if (interruptsNextBatch) {
      interruptsNextBatch = false;
      run(() -> task.pollAndFail(InterruptedPoll::new));
    } else {
      run(() -> {
        thread.begin(task.poll());
        thread.send(task, surroundings.link);
      });
    }
  }

  private void start() {
    if (isStartRequested && failsRequestedStarts) {
      schedule.note("an SMT fails in configure");
      failedStarts++;
      isFailed = true;
      return;
    }
    isStartRequested = false;
    schedule.note("start " + this);
    Map<String, String> settings = new HashMap<>(config.given());
    settings.putAll(taskSettings);
    connector.answer(settings);
    ReaderLock lock = ReaderLock.Fixed.READER;
    if (index != null) {
      settings.put(CdcConfig.TASK_INDEX, index.toString());
      locks.add(new MemoryReaderLock(database.server, settings));
      lock = locks.getLast();
    }
    surroundings = new SimulatedDelivery(this, schedule);
    producer =
        new MemoryProducer(
            broker,
            schedule,
            ledger,
            new ChangeInspector(),
            surroundings.link,
            ledger.isExactlyOnce);
    producer.capacity = bufferCapacity;
    thread = new MemoryTaskThread(habits, chain, producer, schedule);
    try {
      task =
          new SimulatedTask(
              new CdcConfig(settings),
              this::connect,
              lock,
              ledger.isExactlyOnce,
              storedOffset::get,
              this::newThread,
              schedule,
              surroundings);
      producer.reportTo(task);
    } catch (ConnectException missingTopic) {
      Ledger.require(!parks, "A task that parks does not start: %s", missingTopic.getMessage());
      schedule.blockFor(1_000);
    }
  }

  private CdcStore connect() {
    connections.add(database.connect.get());
    return database.wrap.apply(connections.getLast());
  }

  /** Ends the database connections of the task's sessions. */
  void disconnect() {
    MemoryStream stream = database.server.slotReader;
    if (stream != null && connections.contains(stream.store)) {
      stream.close();
    }
    connections.forEach(MemoryStore::close);
    connections.clear();
  }

  void loseLock() {
    locks.forEach(MemoryReaderLock::close);
  }

  void keepLockAlive() {
    locks.forEach(MemoryReaderLock::keepAlive);
  }

  boolean isReader() {
    return task != null && locks.getLast().isHeld();
  }

  boolean isInCall() {
    return callsInProgress > 0;
  }

  /** Kills the worker, which stays away until {@link #comeBack}. */
  void die() {
    isDown = true;
    delayed.clear();
    loseLock();
    isFailed = false;
    kill();
  }

  /** An operator restarts the task if it has failed. */
  void restartFailedTask() {
    isFailed = false;
  }

  void comeBack() {
    isDown = false;
  }

  @Override
  public String toString() {
    return index == null ? "the task" : "task " + index;
  }

  private ExecutorService newThread() {
    threads.removeIf(SteppedThread::isShutdown);
    threads.add(new SteppedThread());
    return threads.getLast();
  }

  private void run(TaskCall work) {
    try {
      call(work);
    } catch (MemoryTaskThread.Failed failure) {
      fail(failure.getMessage());
    } catch (Problem.Blocked | InterruptedPoll failure) {
      stop(failure.getMessage());
    } catch (ConnectException failure) {
      if (!String.valueOf(failure.getMessage()).startsWith("Cannot resume exactly once")) {
        throw failure;
      }
      needsOffsetReset = true;
      stop("its offset is of another history");
    }
  }

  private void fail(String cause) {
    failures++;
    // Connect waits for the records in flight, though not for long.
    for (int left = schedule.oneOf(List.of(0, 20, 20)); left > 0; left--) {
      transmit();
      acknowledge();
    }
    isFailed = parks;
    stop(cause);
  }

  /** True after every few failures. */
  boolean takeLongBackoff() {
    boolean isLong = failures >= 7;
    if (isLong) {
      failures = 0;
    }
    return isLong;
  }

  void interruptNextBatch() {
    interruptsNextBatch = true;
  }

  private void call(TaskCall call) {
    callsInProgress++;
    try {
      call.run();
    } catch (Killed killed) {
      if (callsInProgress > 1) {
        throw killed;
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    } finally {
      callsInProgress--;
    }
  }

  /** Runs a heartbeat, a settling or another job, also in the middle of a poll. */
  void runBackgroundThread() {
    if (callsInProgress <= 1 && !threads.isEmpty()) {
      call(schedule.oneOf(threads)::step);
    }
  }

  /** Lets every background thread do its waiting work. */
  void runBackgroundThreads() {
    call(() -> List.copyOf(threads).forEach(SteppedThread::step));
  }

  void transmit() {
    if (task != null) {
      producer.transmit();
    }
  }

  void acknowledge() {
    if (task != null) {
      producer.acknowledge();
    }
  }

  void flushOffsets() {
    if (task != null && !ledger.isExactlyOnce) {
      producer.takeOffset().ifPresent(this::store);
    }
  }

  private void store(Position offset) {
    schedule.note("store the number " + offset.get("outbox_number"));
    storedOffset.set(offset);
    task.commit();
  }

  /** Runs the task's watchers, and delivers its requests. Time passes faster while it waits. */
  void watch() {
    schedule.blockFor(isFailed || (task != null && thread.hasBatch()) ? 1_000 : 200);
    runWatchers();
  }

  /** The same without letting time pass. */
  void runWatchers() {
    if (callsInProgress > 0) {
      return;
    } else if (task != null) {
      int requests = delayed.size();
      surroundings.runDueJobs();
      boolean isOnlyRetrying = thread.isRetrying() && producer.awaitsNothingFromKafka();
      Ledger.require(
          !isOnlyRetrying || !hasMetrics || delayed.size() == requests,
          "The task restarts during Connect's retries");
    }
    List<Delayed> due = delayed.stream().filter(each -> each.atNanos <= schedule.nanos()).toList();
    delayed.removeAll(due);
    due.forEach(each -> each.work.run());
    connector.runDueJobs();
  }

  @Override
  public double metric(String name) {
    return switch (name) {
      case "total-records-skipped" -> thread.skippedRecords;
      case "total-record-errors" -> thread.recordErrors;
      default -> hasMetrics ? producer.metric(name) : Double.NaN;
    };
  }

  @Override
  public Map<String, TopicFacts> describe(Set<String> topics) {
    return broker.describe(topics);
  }

  @Override
  public Diagnosis diagnose(SourceRecord record) {
    return chain.diagnose(record);
  }

  @Override
  public void schedule(long afterSeconds, Runnable work) {
    delayed.add(new Delayed(schedule.nanos() + TimeUnit.SECONDS.toNanos(afterSeconds), work));
  }

  @Override
  public void restart(String request) {
    schedule.note("request " + request);
    connector.request(request);
  }

  private void reconfigure() {
    requestedRestarts++;
    isStartRequested = true;
    if (index == null) {
      applyTaskSettings();
    }
  }

  /** Connect restarts the task only if its settings have changed. */
  private void applyTaskSettings() {
    if (taskSettings.equals(connector.taskSettings())) {
      return;
    }
    taskSettings = connector.taskSettings();
    isFailed = false;
    if (task != null && producer.isStalled()) {
      schedule.blockFor(GRACEFUL_STOP_MILLIS);
    }
    stop("the connector restarts it");
    loseLock();
  }

  /** The worker with the Connector object dies. The task runs on another one. */
  void loseConnector() {
    if (!isConnectorLost) {
      schedule.note("the Connector's worker dies");
      isConnectorLost = true;
      connector.setListening(false);
    }
  }

  /** The Connector object keeps its state, but receives nothing. */
  void loseMessages() {
    schedule.note("the Connector does not listen");
    connector.setListening(false);
  }

  /** No other start fails, because that would stop a plain connector too. */
  void failRequestedStarts() {
    failsRequestedStarts = true;
  }

  /** Ends the faults that hinder a restart. */
  void repairRestarts() {
    failsRequestedStarts = false;
    if (isConnectorLost && callsInProgress == 0) {
      schedule.note("another worker starts the Connector");
      isConnectorLost = false;
      connector.replace();
      if (index == null) {
        applyTaskSettings();
      }
    }
    connector.setListening(!isConnectorLost);
  }

  boolean isFailed() {
    return isFailed;
  }

  int failedStarts() {
    return failedStarts;
  }

  int requestedRestarts() {
    return requestedRestarts;
  }

  /** An operator restarts the connector, which then has no history. */
  void restartConnector() {
    connector.replace();
    connector.forgetMessages();
    taskSettings = Map.of();
    isFailed = false;
    delayed.clear();
    stop("an operator restarts the connector");
  }

  /** Makes a send wait while this many events are unsent. */
  void limitBuffer(int events) {
    bufferCapacity = events;
    if (producer != null) {
      producer.capacity = events;
    }
  }

  boolean parks() {
    return parks;
  }

  /** Ends the task in an orderly way. Its producer may still send some records. */
  void stop(String cause) {
    if (task == null || callsInProgress > 0) {
      return;
    }
    schedule.note("stop " + this + ": " + cause);
    flushOffsets();
    threads.clear();
    call(() -> {
      thread.cancelIfBlocked(task, surroundings.link);
      task.stop();
    });
    for (int left = schedule.between(0, 3); left > 0; left--) {
      transmit();
    }
    forgetTask();
  }

  /** Connect also starts the failed tasks of a worker that it has lost. */
  void kill() {
    if (task != null) {
      schedule.note("kill " + this);
      isFailed = false;
      forgetTask();
      if (callsInProgress > 0) {
        throw new Killed();
      }
    }
  }

  /** The task's worker freezes, and Connect starts the task on another one. */
  void freeze() {
    ledger.taskFroze();
    if (task != null && zombie == null && callsInProgress == 0 && !ledger.isExactlyOnce) {
      schedule.note("freeze the task");
      zombie = new Zombie(task, producer, List.copyOf(threads));
      forgetTask();
    }
  }

  /** The frozen worker resumes. It sends what it had, settles that, and then stops its task. */
  void runZombie() {
    Zombie resumed = zombie;
    if (resumed == null || callsInProgress > 0) {
      return;
    }
    resumed.producer.transmit();
    resumed.producer.acknowledge();
    call(() -> resumed.threads.forEach(SteppedThread::step));
    if (schedule.chance(20)) {
      schedule.note("the frozen task stops");
      zombie = null;
      call(resumed.task::stop);
    }
  }

  private void forgetTask() {
    task = null;
    threads.clear();
    disconnect();
  }

  /** The part of {@code outboxctl recover} that concerns the connector. */
  void deleteOffsetOfOtherHistory() {
    if (needsOffsetReset && callsInProgress == 0) {
      stop("recover deletes its offset");
      needsOffsetReset = false;
      storedOffset.set(Position.NONE);
    }
  }
}
