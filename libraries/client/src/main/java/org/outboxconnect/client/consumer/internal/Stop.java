package org.outboxconnect.client.consumer.internal;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A flag with which one thread asks another to stop. A request also wakes a thread that sleeps in
 * {@link #pause} or {@link #await}. Thread-safe.
 */
public final class Stop {

  private volatile CountDownLatch requested = new CountDownLatch(1);

  /** Asks to stop, without waiting. */
  public void request() {
    requested.countDown();
  }

  /** Whether a stop has been requested. */
  public boolean isRequested() {
    return requested.getCount() == 0;
  }

  /**
   * Clears the stop request. This must not be called while a thread sleeps in {@link #pause} or
   * {@link #await}.
   */
  public void reset() {
    requested = new CountDownLatch(1);
  }

  /**
   * Sleeps for the duration. Throws {@link Stopped} if a stop is requested or the thread is
   * interrupted. After an interrupt, the thread's interrupt flag stays set.
   */
  public void pause(Duration duration) {
    if (await(duration)) {
      throw new Stopped();
    }
  }

  /** Sleeps, and returns whether a request or an interrupt has ended the sleep. */
  public boolean await(Duration duration) {
    try {
      return requested.await(TimeUnit.NANOSECONDS.convert(duration), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /** Throws {@link Stopped} if a stop has been requested. */
  public void check() {
    if (isRequested()) {
      throw new Stopped();
    }
  }
}
