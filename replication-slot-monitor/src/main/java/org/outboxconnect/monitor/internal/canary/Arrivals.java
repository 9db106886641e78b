package org.outboxconnect.monitor.internal.canary;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.monitor.internal.config.CanaryConfig;

/**
 * Tracks the arrival of canary messages in Kafka. A canary message is a logical decoding message
 * with a unique text. If {@code canary.kafka} is configured, the monitor writes such messages to
 * the WAL, and measures how long each takes to reach Kafka. Thread-safe.
 */
final class Arrivals implements AutoCloseable {

  /** The class whose presence shows that kafka-clients is on the class path. */
  private static final String CLIENT = "org.apache.kafka.clients.consumer.KafkaConsumer";

  /**
   * The advice that is added to the error if kafka-clients or one of its dependencies is missing.
   */
  static final String HINT =
      "[Hint: put the jars of kafka-clients and its dependencies in a directory named lib next to the monitor's jar]";

  private static final Duration LONG = Duration.ofMinutes(1);

  /** Few texts are kept, because each of them is searched for in every Kafka record. */
  private final Pending<String> expected = new Pending<>(1, 20);

  private final CountDownLatch closed = new CountDownLatch(1);
  private final boolean isWanted;
  private final InstantSource clock;
  private volatile @Nullable String problem;

  private Arrivals(boolean isWanted, InstantSource clock) {
    this.isWanted = isWanted;
    this.clock = clock;
  }

  /**
   * Creates an instance, and starts a thread that reads from Kafka unless {@code kafka} is null. If
   * the library kafka-clients is missing, no thread starts, and {@link #problem()} reports the
   * missing library.
   */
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

  /** Records that a canary message with this text is expected to arrive in Kafka. */
  void expect(String text, Instant written) {
    expected.add(text, written);
  }

  /**
   * Records that the Kafka consumer has connected and is positioned at the end of the topic. The
   * consumer will not read the records that are already in the topic. This instance therefore stops
   * expecting the canary messages that were written before this call.
   */
  void connected() {
    expected.drop(text -> true);
    problem = null;
  }

  void cannotRead(String why) {
    problem = "Cannot read from Kafka: " + why;
  }

  void see(byte[] record) {
    expected.end(text -> Token.isIn(record, text), clock.instant());
  }

  /** The latency of the newest message that has arrived. */
  Optional<Duration> newest() {
    return Optional.ofNullable(expected.latency());
  }

  /** The age of the oldest message that has not arrived; empty if Kafka is not being read. */
  Optional<Duration> waiting() {
    return isWanted && problem == null
        ? Optional.of(expected.waiting(clock.instant()))
        : Optional.empty();
  }

  /**
   * Returns a sentence that describes the current problem: Kafka is not being read, or a canary
   * message has not arrived for over a minute. The result is empty if there is no problem.
   */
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
