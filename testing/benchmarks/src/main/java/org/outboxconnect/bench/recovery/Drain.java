package org.outboxconnect.bench.recovery;

import java.io.PrintStream;
import java.time.Duration;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.bench.relay.TopicReader;

/** Reads one backlog from Kafka until every event has arrived, or the rate has collapsed. */
final class Drain {

  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** The rate counts from the first event, so that it excludes the start of the connector. */
  record Result(double eventsPerSecond, double firstEventSeconds, int undelivered) {}

  private final Outage outage;
  private final int size;
  private final PrintStream progress;
  private int arrived;

  Drain(Outage outage, int size, PrintStream progress) {
    this.outage = outage;
    this.size = size;
    this.progress = progress;
  }

  /** Gives up after a minute below the lowest rate, in events per second. */
  Result run(double lowestRate) {
    long resumed = System.nanoTime();
    try (TopicReader reader = outage.resume()) {
      read(reader, 1, START_TIMEOUT);
      long first = System.nanoTime();
      boolean isFlowing = arrived > 0;
      while (isFlowing && arrived < size) {
        int before = arrived;
        read(reader, size, WINDOW);
        isFlowing = arrived - before >= lowestRate * WINDOW.toSeconds();
      }
      if (arrived < size) {
        progress.printf("%s: giving up, because the drain has collapsed%n", outage.name());
      }
      return new Result(
          arrived * 1e9 / (System.nanoTime() - first), (first - resumed) / 1e9, size - arrived);
    }
  }

  private void read(TopicReader reader, int total, Duration time) {
    try {
      reader.readUntil(total, time, this::count);
    } catch (VoidRunException unfinished) {
      progress.printf(
          "%s: %d of %d events after a further %d s%n",
          outage.name(), arrived, size, time.toSeconds());
    }
  }

  /** The reader reports each sequence once, so the count proves that none is missing. */
  private void count(long sequence) {
    if (sequence < Backlog.FIRST_SEQUENCE || sequence - Backlog.FIRST_SEQUENCE >= size) {
      throw new IllegalStateException("Event %d was never written".formatted(sequence));
    }
    arrived++;
  }
}
