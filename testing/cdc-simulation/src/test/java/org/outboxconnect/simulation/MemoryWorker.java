package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.SimulatedTask;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.delivery.SimulatedDelivery;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/** A Connect worker that runs one task after another, and stores their offsets. */
final class MemoryWorker {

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

  /** After this many checks, {@code StallWatch} would restart a task that waits for a topic. */
  private static final int STALL_CHECKS = 8;

  final MemoryChain chain = new MemoryChain();

  private final CdcConfig config;
  private final ConnectorModel connector;
  private final ChangeInspector inspector;
  private final Supplier<CdcStore> database;
  private final Runnable disconnect;
  private final MemoryBroker broker;
  private final Schedule schedule;
  private final Ledger ledger;
  private final List<SteppedThread> threads = new ArrayList<>();
  private Position storedOffset = Position.NONE;
  private String restartRequest;
  private boolean needsOffsetReset;
  private SimulatedDelivery delivery;
  private MemoryProducer producer;
  private SimulatedTask task;
  private boolean interruptsNextBatch;
  private int callsInProgress;
  private int stalledChecks;
  private int chainFailures;
  private SourceRecord failedInChain;

  /**
   * @param disconnect ends the database connections of a task that is gone
   */
  MemoryWorker(
      CdcConfig config,
      Supplier<CdcStore> database,
      Runnable disconnect,
      MemoryBroker broker,
      Schedule schedule,
      Ledger ledger) {
    this.config = config;
    this.connector = new ConnectorModel(config.given());
    this.inspector = new ChangeInspector(config.given());
    this.database = database;
    this.disconnect = disconnect;
    this.broker = broker;
    this.schedule = schedule;
    this.ledger = ledger;
  }

  /** Does what the task's thread does next. */
  void runTaskThread() {
    if (callsInProgress > 0) {
      return;
    } else if (task == null) {
      start();
    } else if (producer.hasFailed()) {
      stop("Kafka has failed it");
    } else if (failedInChain != null) {
      stop("the chain has failed it");
    } else if (config.requiresExactlyOnce() && !producer.isEmpty()) {
      producer
          .commitTransaction()
          .ifPresent(
              offset -> {
                delivery.endTransaction();
                store(offset);
              });
    } else {
      poll();
    }
  }

  private void start() {
    schedule.note("start a task");
    failedInChain = null;
    chain.startTask();
    delivery =
        new SimulatedDelivery(connector, inspector, broker::describe, schedule, restartRequest);
    producer =
        new MemoryProducer(
            broker, schedule, ledger, inspector, delivery, config.requiresExactlyOnce());
    task =
        new SimulatedTask(
            config, database, () -> storedOffset, this::newThread, schedule, delivery);
    stalledChecks = 0;
  }

  private ExecutorService newThread() {
    threads.removeIf(SteppedThread::isShutdown);
    threads.add(new SteppedThread());
    return threads.get(threads.size() - 1);
  }

  private void poll() {
    try {
      call(() -> send(task.poll(this::admit)));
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

  private void send(List<SourceRecord> records) {
    for (SourceRecord record : records) {
      if (!chain.passes(record)) {
        schedule.note("the chain fails for " + inspector.eventId(record));
        failedInChain = record;
        chainFailures++;
        return;
      }
      producer.send(record);
    }
  }

  /** True after every few failures in the chain. */
  boolean takeLongBackoff() {
    boolean isLong = chainFailures >= 7;
    if (isLong) {
      chainFailures = 0;
    }
    return isLong;
  }

  private Optional<String> checkChain() {
    Runnable park =
        () -> {
          if (!chain.mayPark()) {
            throw new AssertionError("An event is parked during an outage");
          }
          schedule.note("park it");
          task.parkRefused(failedInChain, "DataException");
        };
    return Optional.ofNullable(failedInChain)
        .map(record -> delivery.failedInChain(record, chain.diagnosis(), park));
  }

  void interruptNextBatch() {
    interruptsNextBatch = true;
  }

  private List<SourceRecord> admit(List<SourceRecord> records) {
    if (interruptsNextBatch && !records.isEmpty()) {
      interruptsNextBatch = false;
      throw new InterruptedPoll();
    }
    return records;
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

  /** Runs a heartbeat or a confirmation, also in the middle of a poll. */
  void runBackgroundThread() {
    if (callsInProgress <= 1 && !threads.isEmpty()) {
      call(schedule.oneOf(threads)::step);
    }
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
    if (task != null && !config.requiresExactlyOnce()) {
      producer.takeOffset().ifPresent(this::store);
    }
  }

  private void store(Position offset) {
    schedule.note("store offset " + offset.commitLsn() + " of " + offset.identity());
    storedOffset = Position.of(new HashMap<>(offset));
    task.commit();
  }

  /** What the task's watchers do once a second. */
  void watch() {
    schedule.blockFor(200);
    if (task == null || callsInProgress > 0) {
      return;
    }
    if (schedule.chance(30)) {
      delivery.refreshTopics();
    }
    boolean isWaiting = producer.isWaitingForTopic();
    stalledChecks = isWaiting ? stalledChecks + 1 : 0;
    Optional<String> request =
        connector.parks() ? delivery.checkBlocked(isWaiting) : Optional.empty();
    if (request.isPresent() || stalledChecks > STALL_CHECKS) {
      restartRequest = request.orElse(null);
      stop("it waits for a topic");
    }
  }

  /** Ends the task in an orderly way. Its producer may still send some records. */
  void stop(String cause) {
    if (task == null || callsInProgress > 0) {
      return;
    }
    schedule.note("stop the task: " + cause);
    flushOffsets();
    threads.clear();
    call(
        () -> {
          if (connector.parks()) {
            delivery
                .checkFailed(task::parkRefused)
                .or(this::checkChain)
                .ifPresent(request -> restartRequest = request);
          }
          task.stop();
        });
    for (int left = schedule.between(0, 3); left > 0; left--) {
      transmit();
    }
    forgetTask();
  }

  void kill() {
    if (task != null) {
      schedule.note("kill the task");
      forgetTask();
      if (callsInProgress > 0) {
        throw new Killed();
      }
    }
  }

  private void forgetTask() {
    task = null;
    threads.clear();
    disconnect.run();
  }

  /** The part of {@code outboxctl recover} that concerns the connector. */
  void deleteOffsetOfOtherHistory() {
    if (needsOffsetReset && callsInProgress == 0) {
      stop("recover deletes its offset");
      needsOffsetReset = false;
      storedOffset = Position.NONE;
      ledger.offsetsDeleted();
    }
  }
}
