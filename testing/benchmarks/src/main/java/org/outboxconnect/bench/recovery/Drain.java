package org.outboxconnect.bench.recovery;

import java.io.PrintStream;
import java.time.Duration;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.bench.relay.TopicReader;

/** Reads one backlog from Kafka until every event has arrived. */
final class Drain {

  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** The rate counts from the first event, so that it excludes the start of the connector. */
  record Result(double eventsPerSecond, double firstEventSeconds) {}

  private final Outage outage;
  private final int size;
  private final PrintStream progress;
  private int arrived;

  Drain(Outage outage, int size, PrintStream progress) {
    this.outage = outage;
    this.size = size;
    this.progress = progress;
  }

  /** Fails if events are missing after a minute below the lowest rate, in events per second. */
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
        throw new IllegalStateException(
            "The drain of %s has collapsed after %d of %d events"
                .formatted(outage.name(), arrived, size));
      }
      return new Result(arrived * 1e9 / (System.nanoTime() - first), (first - resumed) / 1e9);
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
