package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.connect.internal.cdc.store.Baseline;

/**
 * Checks that a fault delays only what it affects. It runs on a relay that has delivered
 * everything. Services write steadily, every thread gets its turns, and one {@link Disruption}
 * lasts for a minute. Each event that the disruption does not excuse must arrive within 15 seconds.
 */
final class DelayPhase {

  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final int WARM_UP_SECONDS = 8;
  private static final int FAULT_SECONDS = 60;
  private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  /** Kafka assigns these keys to all partitions. They have one length, so sizes do not differ. */
  static final List<String> KEYS = List.of("k1", "k2", "k3", "k4", "k5", "k6");

  /** A fault of this phase. */
  interface Disruption {

    void begin();

    /** Whether the fault may delay this event. */
    boolean excuses(Event event);

    /** Runs once in each round while the fault lasts. */
    default void proceed(int seconds) {}

    /** Ends the fault, and checks that it has had its effect. */
    void end();
  }

  private final Schedule schedule;
  private final MemoryServer server;
  private final MemoryBroker broker;
  private final MemoryWorker worker;
  private final Writers writers;
  private final Ledger ledger;

  /** The time at which each undelivered event of this phase was committed. */
  private final Map<Event, Long> committedNanos = new LinkedHashMap<>();

  private long nextWriteNanos;

  DelayPhase(
      Schedule schedule,
      MemoryServer server,
      MemoryBroker broker,
      MemoryWorker worker,
      Writers writers,
      Ledger ledger) {
    this.schedule = schedule;
    this.server = server;
    this.broker = broker;
    this.worker = worker;
    this.writers = writers;
    this.ledger = ledger;
  }

  void run(Disruption disruption) {
    warmUp();
    disruption.begin();
    long start = schedule.nanos();
    int largeAfterSeconds = broker.revealsLimits() ? schedule.between(1, 30) : Integer.MAX_VALUE;
    for (int seconds = 0; seconds < FAULT_SECONDS; seconds = secondsSince(start)) {
      disruption.proceed(seconds);
      if (seconds >= largeAfterSeconds) {
        largeAfterSeconds = Integer.MAX_VALUE;
        write(schedule.oneOf(Writers.AGGREGATE_TYPES), schedule.oneOf(KEYS), Event.Payload.LARGE);
      }
      round();
      checkDelays(disruption);
    }
    disruption.end();
  }

  /**
   * Lets the stream fall behind and catch up every 20 seconds, and returns the seconds at which the
   * relay has returned from the table to the slot.
   */
  List<Integer> runBesideSlowStream() {
    warmUp();
    List<Integer> returns = new ArrayList<>();
    long start = schedule.nanos();
    for (int seconds = 0; seconds < 4 * FAULT_SECONDS; seconds = secondsSince(start)) {
      server.obstacle =
          seconds % 20 < 10 ? MemoryServer.Obstacle.STALL : MemoryServer.Obstacle.NONE;
      boolean wasBypassed = isBypassed();
      round();
      if (wasBypassed && !isBypassed()) {
        returns.add(secondsSince(start));
      }
    }
    return returns;
  }

  private boolean isBypassed() {
    return server.tables().baseline.position() == Baseline.INFINITE;
  }

  /** Leaves a new task without any history, which has delivered to every topic. */
  private void warmUp() {
    schedule.note("the delay phase begins");
    broker.acceptAnyBatch();
    schedule.fillsBatches = true;
    worker.restartConnector();
    nextWriteNanos = schedule.nanos();
    Writers.AGGREGATE_TYPES.forEach(type -> write(type, KEYS.get(0), Event.Payload.VALID));
    long start = schedule.nanos();
    while (secondsSince(start) < WARM_UP_SECONDS || !hasCaughtUp()) {
      Ledger.require(secondsSince(start) < 300, "A healthy relay does not catch up");
      worker.deleteOffsetOfOtherHistory(); // a restore that undid no event has not needed it yet
      round();
    }
  }

  private boolean hasCaughtUp() {
    committedNanos.keySet().removeIf(ledger::isDelivered);
    return committedNanos.size() <= 2;
  }

  private int secondsSince(long startNanos) {
    return (int) TimeUnit.NANOSECONDS.toSeconds(schedule.nanos() - startNanos);
  }

  /** Gives each thread its turns, in a random order. */
  private void round() {
    for (; nextWriteNanos <= schedule.nanos(); nextWriteNanos += WRITE_NANOS) {
      write(schedule.oneOf(Writers.AGGREGATE_TYPES), schedule.oneOf(KEYS), Event.Payload.VALID);
    }
    List<Runnable> turns = new ArrayList<>();
    for (int turn = 0; turn < 4; turn++) {
      turns.add(worker::runTaskThread);
      turns.add(worker::runBackgroundThread);
      turns.add(this::runProducer);
      turns.add(() -> server.replicate(1_000));
    }
    turns.add(worker::flushOffsets);
    turns.add(worker::runWatchers);
    while (!turns.isEmpty()) {
      turns.remove(schedule.between(0, turns.size() - 1)).run();
    }
    schedule.blockFor(100);
    ledger.checkNothingIsLost();
  }

  private void runProducer() {
    for (int request = 0; request < 8; request++) {
      worker.transmit();
      worker.acknowledge();
    }
  }

  private void write(String type, String key, Event.Payload payload) {
    committedNanos.put(writers.commit(type, key, payload), schedule.nanos());
  }

  private void checkDelays(Disruption disruption) {
    committedNanos.keySet().removeIf(ledger::isDelivered);
    committedNanos.entrySet().stream()
        .filter(waiting -> !disruption.excuses(waiting.getKey()))
        .min(Comparator.comparingLong(Map.Entry::getValue))
        .ifPresent(oldest ->
            Ledger.require(
                schedule.nanos() - oldest.getValue() <= LIMIT_NANOS,
                "%s has waited for more than 15 seconds beside %s",
                oldest.getKey(),
                disruption));
  }
}
