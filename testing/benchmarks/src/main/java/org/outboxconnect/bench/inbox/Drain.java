package org.outboxconnect.bench.inbox;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.bench.pairing.VoidRunException;

/**
 * The clock of one run: from the moment at which the group has given out the partitions to the
 * commit of the last event, so that joining stays out of the figure.
 */
final class Drain {

  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final int events;
  private final CountDownLatch done = new CountDownLatch(1);
  private long beginNanos;
  private long endNanos;
  private int committed;

  Drain(int events) {
    this.events = events;
  }

  synchronized void begin() {
    if (beginNanos == 0) {
      beginNanos = System.nanoTime();
    }
  }

  /** So many more events are committed. */
  synchronized void committed(int more) {
    committed += more;
    if (committed >= events && endNanos == 0) {
      endNanos = System.nanoTime();
      done.countDown();
    }
  }

  boolean isDone() {
    return done.getCount() == 0;
  }

  void await() throws VoidRunException, InterruptedException {
    if (!done.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw new VoidRunException(
          "expected %d events within %s, found %d".formatted(events, TIMEOUT, committed()));
    }
  }

  private synchronized int committed() {
    return committed;
  }

  synchronized double eventsPerSecond() {
    return events * 1e9 / (endNanos - beginNanos);
  }
}
