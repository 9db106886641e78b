package org.outboxconnect.storecontract;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.storecontract.OutboxUnderTest.Transaction;

/** Writes the events of one test, and remembers those that have committed. */
@SuppressWarnings("try")
final class Writers {

  /** The event IDs in order, by aggregate. */
  final Map<String, List<UUID>> committed = new ConcurrentHashMap<>();

  private final Semaphore hurried = new Semaphore(0);
  private final OutboxUnderTest outbox;
  private final String type;
  private final int burst;

  Writers(OutboxUnderTest outbox, String type, int eventsBetweenFaults) {
    this.burst = eventsBetweenFaults * 6 / 5;
    this.outbox = outbox;
    this.type = type;
  }

  /** An event above a {@code payload.max.bytes} of 4096. */
  void writeOversized(String aggregateId) throws Exception {
    write(json(aggregateId, '"' + "x".repeat(5_000) + '"'));
  }

  void writeMany(String aggregateId, int count) throws Exception {
    List<TestEvent> events = Stream.generate(() -> json(aggregateId, "{}")).limit(count).toList();
    outbox.writeAll(events);
    events.forEach(this::note);
  }

  /** The writers of an aggregate take turns, as they do on its row lock. */
  UUID write(TestEvent event) throws Exception {
    synchronized (committedOf(event)) {
      try (Transaction transaction = outbox.begin()) {
        transaction.append(event);
        transaction.commit();
      }
      note(event);
    }
    return event.id();
  }

  void note(TestEvent event) {
    committedOf(event).add(event.id());
  }

  private List<UUID> committedOf(TestEvent event) {
    return committed.computeIfAbsent(event.aggregateId(), id -> new CopyOnWriteArrayList<>());
  }

  interface Steps {
    void run() throws Exception;
  }

  /**
   * Three writers share 40 aggregates. Together they write a tenth of a burst each second, or up to
   * 300 events after {@link #hurry}. At that rate, the wait for a lease would only build a backlog.
   */
  void whileWriting(Steps steps) throws Exception {
    CountDownLatch done = new CountDownLatch(1);
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<?>> writers = new ArrayList<>();
    for (int seed = 0; seed < 3; seed++) {
      Random random = new Random(seed);
      writers.add(
          threads.submit(() -> {
            while (!done.await(10, TimeUnit.MILLISECONDS)) {
              var _ = hurried.tryAcquire(30_000 / burst, TimeUnit.MILLISECONDS);
              write(json("aggregate-" + random.nextInt(40), "{}"));
            }
            return null;
          }));
    }
    try {
      steps.run();
    } finally {
      done.countDown();
      threads.shutdown();
      for (Future<?> writer : writers) {
        writer.get();
      }
    }
  }

  /** Has a burst of events written at full speed. */
  void hurry() {
    hurried.drainPermits();
    hurried.release(burst);
  }

  TestEvent json(String aggregateId, String text) {
    return new TestEvent(
        UUID.randomUUID(),
        type,
        aggregateId,
        text.getBytes(StandardCharsets.UTF_8),
        true,
        Map.of());
  }

  /** Commits each in a transaction of its own, and does not expect it on the test's topic. */
  void writeEach(List<OutboxEvent> events) throws Exception {
    for (OutboxEvent event : events) {
      try (OutboxUnderTest.Transaction transaction = outbox.begin()) {
        transaction.append(event);
        transaction.commit();
      }
    }
  }
}
