package org.outboxconnect.monitor.canary;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.config.CanaryConfig;
import org.outboxconnect.monitor.thread.SmallThreads;

/** Sees messages arrive in Kafka. Safe for use by many threads. */
final class Arrivals implements AutoCloseable {

  /** The class that tells whether there is a client. */
  private static final String CLIENT = "org.apache.kafka.clients.consumer.KafkaConsumer";

  /** What to do if it isn't there, or something that it needs. */
  static final String HINT =
      "[Hint: put the jars of kafka-clients and its dependencies in a directory named lib next to the monitor's jar]";

  private static final Duration LONG = Duration.ofMinutes(1);

  private final Expected expected = new Expected();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final boolean isWanted;
  private final InstantSource clock;
  private volatile @Nullable String problem;

  private Arrivals(boolean isWanted, InstantSource clock) {
    this.isWanted = isWanted;
    this.clock = clock;
  }

  /** Reads from Kafka if that is asked for, and says so if there is no client. */
  static Arrivals of(CanaryConfig.@Nullable Kafka kafka, InstantSource clock) {
    Arrivals arrivals = new Arrivals(kafka != null, clock);
    if (kafka != null) {
      try {
        Class.forName(CLIENT, false, Arrivals.class.getClassLoader());
      } catch (ClassNotFoundException | LinkageError missing) {
        arrivals.cannotRead("kafka-clients is missing. " + HINT);
        return arrivals;
      }
      arrivals.problem = "Not connected to Kafka yet";
      new SmallThreads("outbox-monitor-canary")
          .newThread(new KafkaArrivals(kafka, arrivals))
          .start();
    }
    return arrivals;
  }

  /** Looks out for a message from now on. */
  void expect(String text, Instant written) {
    expected.add(text, written);
  }

  /** The reader stands at the end of the topic; what came before isn't read. */
  void connected() {
    expected.forget();
    problem = null;
  }

  void cannotRead(String why) {
    problem = "Cannot read from Kafka: " + why;
  }

  void see(byte[] record) {
    expected.see(record, clock.instant());
  }

  /** How long the newest message took that has arrived. */
  Optional<Duration> newest() {
    return expected.newest();
  }

  /** How long the oldest message has waited that has not arrived; empty if nothing can be seen. */
  Optional<Duration> waiting() {
    return isWanted && problem == null
        ? Optional.of(expected.waiting(clock.instant()))
        : Optional.empty();
  }

  /** Why nothing can be seen, as a sentence. */
  Optional<String> problem() {
    return waiting()
        .filter(waiting -> waiting.compareTo(LONG) > 0)
        .map(waiting -> "No canary has arrived in Kafka for %d s".formatted(waiting.toSeconds()))
        .or(() -> Optional.ofNullable(problem));
  }

  boolean isClosed(Duration wait) {
    try {
      return closed.await(wait.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
