package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.stack.process.Wait;

/**
 * Several services that write at the same time until they are told to stop. Each ends with an event
 * of each of its aggregates: once those have arrived nothing that was committed before can still be
 * on its way.
 */
final class Load implements AutoCloseable {

  private static final Duration PAUSE = Duration.ofMillis(12);
  private static final Duration MODERATE_PAUSE = Duration.ofMillis(30);
  private static final Duration IDLE_PAUSE = Duration.ofMillis(150);
  private static final Duration FULL_RATE_FOR = Duration.ofSeconds(2);

  private final Plan plan;
  private final List<EventWriter> writers = new ArrayList<>();
  private final List<Future<?>> threads = new ArrayList<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService executor = Executors.newCachedThreadPool();
  private volatile long fullRateUntil = System.nanoTime();

  Load(Plan plan, Database database, Ledger ledger, List<String> types) {
    this.plan = plan;
    for (int writer = 0; writer < plan.writers().size(); writer++) {
      writers.add(new EventWriter(database, ledger, plan.writers().get(writer), types, writer));
    }
  }

  void start() {
    for (int writer = 0; writer < writers.size(); writer++) {
      int number = writer;
      threads.add(
          executor.submit(() -> {
            write(number);
            return null;
          }));
    }
  }

  /**
   * Keeps the writers at full rate for a moment, long enough for a fault that follows. Otherwise
   * they slow down and leave the CPU to the servers that a fault has to restart.
   */
  void keepFullRate() {
    fullRateUntil = System.nanoTime() + FULL_RATE_FOR.toNanos();
  }

  /** Returns when the ledger knows the outcome of every transaction that has begun. */
  void awaitOpenTransactions() throws Exception {
    keepFullRate();
    List<Integer> before = writers.stream().map(EventWriter::ended).toList();
    boolean ended =
        Wait.until(
            Duration.ofMinutes(2),
            () ->
                threads.stream().anyMatch(Future::isDone)
                    || IntStream.range(0, writers.size())
                        .allMatch(writer -> writers.get(writer).ended() > before.get(writer)));
    requireHealthy();
    assertThat(ended).as("every writer has ended a transaction").isTrue();
  }

  /** Gives each writer another mode, and returns the new ones. */
  List<OutboxMode> changeModes() {
    return writers.stream().map(EventWriter::changeMode).toList();
  }

  /** Throws what a writer has met with that is no outage. */
  void requireHealthy() throws Exception {
    for (Future<?> thread : threads) {
      if (thread.isDone()) {
        thread.get();
      }
    }
  }

  /** Lets the writers end, and returns when they have. */
  void finish() throws Exception {
    stopped.countDown();
    for (Future<?> thread : threads) {
      thread.get(3, TimeUnit.MINUTES);
    }
  }

  int inDoubt() {
    return writers.stream().mapToInt(EventWriter::inDoubt).sum();
  }

  @Override
  public void close() {
    stopped.countDown();
    executor.shutdownNow();
  }

  private Duration pause() {
    Duration full = plan.hasOperatorActions() ? MODERATE_PAUSE : PAUSE;
    return System.nanoTime() < fullRateUntil ? full : IDLE_PAUSE;
  }

  private void write(int number) throws SQLException, InterruptedException {
    try (EventWriter writer = writers.get(number)) {
      int transaction = 0;
      while (!stopped.await(pause().toMillis(), TimeUnit.MILLISECONDS)) {
        writer.run(plan.shape(number, transaction++));
      }
      for (int aggregate = 0; aggregate < writer.aggregates().size(); aggregate++) {
        writer.run(Shape.single(aggregate));
      }
    }
  }
}
