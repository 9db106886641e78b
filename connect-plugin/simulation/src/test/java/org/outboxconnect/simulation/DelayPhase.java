package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a fault delays only what it affects. It runs on a relay that has delivered
 * everything. Services write steadily, every thread gets its turns, and one {@link Disruption}
 * lasts for up to a minute. Each event that the disruption does not excuse must arrive in time.
 */
final class DelayPhase {

  private static final int WARM_UP_SECONDS = 8;
  private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  /** Kafka assigns these keys to all partitions. They have one length, so sizes do not differ. */
  static final List<String> KEYS = List.of("k1", "k2", "k3", "k4", "k5", "k6");

  /** One of this many events goes to the second outbox. */
  private static final int SECOND_OUTBOX_EVENTS = 25;

  /** How the threads get their turns, how long an event may then take, and the fault lasts. */
  enum Pace {
    /** Several turns of each thread come in a random order. */
    UNEVEN(15, 60),
    /** No thread ever has to wait for its turn. */
    PROMPT(1, 20),
    /** Over a second passes after each turn of the task. */
    SLOW(15, 40);

    final int limitSeconds;
    final int faultSeconds;

    Pace(int limitSeconds, int faultSeconds) {
      this.limitSeconds = limitSeconds;
      this.faultSeconds = faultSeconds;
    }
  }

  /** A fault of this phase. */
  interface Disruption {

    void begin();

    default Pace pace() {
      return Pace.UNEVEN;
    }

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
  private int written;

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
    warmUp(disruption.pace() == Pace.UNEVEN ? Pace.UNEVEN : Pace.PROMPT);
    disruption.begin();
    long start = schedule.nanos();
    int largeAfterSeconds = broker.revealsLimits() ? schedule.between(1, 30) : Integer.MAX_VALUE;
    int faultSeconds = disruption.pace().faultSeconds;
    for (int seconds = 0; seconds < faultSeconds; seconds = secondsSince(start)) {
      disruption.proceed(seconds);
      if (seconds >= largeAfterSeconds) {
        largeAfterSeconds = Integer.MAX_VALUE;
        write(schedule.oneOf(Writers.AGGREGATE_TYPES), schedule.oneOf(KEYS), Event.Payload.LARGE);
      }
      round(disruption.pace());
      checkDelays(disruption);
    }
    disruption.end();
  }

  /** Leaves a new task without any history, which has delivered to every topic. */
  private void warmUp(Pace pace) {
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
      round(pace);
    }
  }

  private boolean hasCaughtUp() {
    committedNanos.keySet().removeIf(ledger::isDelivered);
    return committedNanos.size() <= 2;
  }

  private int secondsSince(long startNanos) {
    return (int) TimeUnit.NANOSECONDS.toSeconds(schedule.nanos() - startNanos);
  }

  /** Gives each thread its turns. */
  private void round(Pace pace) {
    for (; nextWriteNanos <= schedule.nanos(); nextWriteNanos += WRITE_NANOS) {
      write(schedule.oneOf(Writers.AGGREGATE_TYPES), schedule.oneOf(KEYS), Event.Payload.VALID);
    }
    if (pace == Pace.UNEVEN) {
      runInRandomOrder();
    } else {
      server.replicate(1_000);
      worker.runTaskThread();
      worker.runBackgroundThreads();
      runProducer();
      worker.flushOffsets();
      worker.runWatchers();
      schedule.blockFor(pace == Pace.SLOW ? 1_100 : 1);
    }
    ledger.checkNothingIsLost();
  }

  private void runInRandomOrder() {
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
    schedule.blockFor(500);
  }

  private void runProducer() {
    for (int request = 0; request < 8; request++) {
      worker.transmit();
      worker.acknowledge();
    }
  }

  private void write(String type, String key, Event.Payload payload) {
    long outbox = ++written % SECOND_OUTBOX_EVENTS == 0 ? MemoryServer.SECOND : MemoryServer.FIRST;
    committedNanos.put(writers.commit(outbox, type, key, payload), schedule.nanos());
  }

  private void checkDelays(Disruption disruption) {
    committedNanos.keySet().removeIf(ledger::isDelivered);
    int limit = disruption.pace().limitSeconds;
    committedNanos.entrySet().stream()
        .filter(waiting -> !disruption.excuses(waiting.getKey()))
        .min(Comparator.comparingLong(Map.Entry::getValue))
        .ifPresent(oldest ->
            Ledger.require(
                schedule.nanos() - oldest.getValue() <= TimeUnit.SECONDS.toNanos(limit),
                "%s has waited for more than %d s beside %s",
                oldest.getKey(),
                limit,
                disruption));
  }
}
