package org.outboxconnect.connect.internal.delivery.restart;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Decides when a task sends a message to its connector again. The message is either the task's
 * request to be restarted, or the answer with which a restarted task reports that it has started. A
 * connector that does not react may be paused, moving to another worker, or deleted. The task
 * cannot tell these cases apart, so it keeps trying for a limited time and then gives up.
 */
final class Resending {

  private static final long MIN_PAUSE_MILLIS = 2_000;
  private static final long MAX_PAUSE_MILLIS = 60_000;

  /**
   * The pause between two attempts is the message's age divided by this number. If the connector's
   * worker is lost, Connect by default waits five minutes before it moves the connector. With this
   * divisor, the pause grows to only 3 seconds during that time, so the message reaches the
   * connector soon after the move.
   */
  private static final int AGE_PER_PAUSE = 100;

  private final Ticker ticker;
  private final Duration limit;
  private final long sinceNanos;

  private Resending(Ticker ticker, Duration limit) {
    this.ticker = ticker;
    this.limit = limit;
    this.sinceNanos = ticker.nanos();
  }

  static Resending ofRequest(Ticker ticker) {
    return new Resending(ticker, Duration.ofDays(1));
  }

  /**
   * Returns the schedule for a {@link RestartAnswer}, with which a restarted task reports that it
   * has started. The schedule ends after a minute. That is long enough, because at worst a lost
   * answer makes the connector restart its tasks once more.
   */
  static Resending ofAnswer(Ticker ticker) {
    return new Resending(ticker, Duration.ofMinutes(1));
  }

  /** The time from the beginning of one attempt to that of the next. */
  long pauseMillis() {
    return Math.max(MIN_PAUSE_MILLIS, Math.min(age().toMillis() / AGE_PER_PAUSE, MAX_PAUSE_MILLIS));
  }

  boolean isOver() {
    return age().compareTo(limit) >= 0;
  }

  private Duration age() {
    return Duration.ofNanos(ticker.nanos() - sinceNanos);
  }

  /** Makes attempts on the calling thread, until one returns true or the time is over. */
  void until(BooleanSupplier attempt) {
    try {
      while (true) {
        Duration next = age().plusMillis(pauseMillis());
        if (attempt.getAsBoolean() || isOver()) {
          return;
        }
        ticker.sleep(next.minus(age()).toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
