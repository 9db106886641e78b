package org.outboxconnect.client.consumer.internal.processing.retry;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Times the current call of the application's message handler, so that another thread can log a
 * slow call and end a call that has timed out. Thread-safe.
 */
public final class HandlerClock {

  private static final Logger LOG = System.getLogger(HandlerClock.class.getName());
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(5);

  private final Settings settings;
  private @Nullable Call call;

  /**
   * The handler has exceeded its timeout. The stack trace is that of the handler's thread, so it
   * shows what the handler was doing.
   */
  static final class HandlerTimeoutException extends TimeoutException {
    private static final long serialVersionUID = 1L;

    HandlerTimeoutException(Duration timeout, Thread thread) {
      super("The handler has not returned within " + timeout);
      setStackTrace(thread.getStackTrace());
    }
  }

  private static final class Call {
    final Thread thread = Thread.currentThread();
    final long start = System.nanoTime();
    final Received first;
    int warnings;
    @Nullable HandlerTimeoutException timeout;
    boolean isAborted;

    Call(Received first) {
      this.first = first;
    }
  }

  /** Creates a clock on which no call is running. */
  public HandlerClock(Settings settings) {
    this.settings = settings;
  }

  /** Calls the handler. A call that has timed out fails, whatever the handler does afterwards. */
  public void handle(Connection connection, List<Received.WithMessage> records) throws Exception {
    begin(records.get(0));
    try {
      settings.handler().handle(connection, records);
    } catch (Throwable failure) {
      end();
      throw failure;
    }
    end();
  }

  private synchronized void begin(Received first) {
    call = new Call(first);
  }

  private synchronized void end() throws HandlerTimeoutException {
    HandlerTimeoutException timeout = call == null ? null : call.timeout;
    call = null;
    if (timeout != null) {
      Thread.interrupted();
      throw timeout;
    }
  }

  /** How long the current call has run; zero if there is none. */
  public synchronized Duration elapsed() {
    return call == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - call.start);
  }

  /**
   * Checks how long the current call has been running. A slow call is logged, and is logged again
   * each time its duration has doubled. Once the timeout has passed, this method cancels the call's
   * statement and interrupts its thread. If the call is still running {@link #AFTER_INTERRUPT}
   * later, this method aborts the call's connection.
   */
  public synchronized void watch(Runnable cancelStatement, Runnable abortConnection) {
    Call running = call;
    if (running == null) {
      return;
    }
    Duration elapsed = elapsed();
    if (elapsed.dividedBy(1L << running.warnings).compareTo(settings.failures().slowAfter()) >= 0) {
      running.warnings++;
      LOG.log(
          Level.WARNING,
          "The handler of inbox consumer [%s] has been running for %d s on %s%s, and %s. [Hint: give its calls a timeout, or set one on the consumer]"
              .formatted(
                  settings.name(),
                  elapsed.toSeconds(),
                  running.first.position(),
                  Failures.trace(running.first),
                  settings.parallelKeys() > 0
                      ? "its key waits too"
                      : "all of its other records wait"),
          new HandlerTimeoutException(elapsed, running.thread));
    }
    Duration timeout = settings.failures().timeout();
    if (timeout == null || elapsed.compareTo(timeout) < 0) {
      return;
    }
    if (running.timeout == null) {
      running.timeout = new HandlerTimeoutException(timeout, running.thread);
      cancelStatement.run();
      running.thread.interrupt();
    } else if (!running.isAborted && elapsed.minus(timeout).compareTo(AFTER_INTERRUPT) >= 0) {
      running.isAborted = true;
      LOG.log(
          Level.WARNING,
          "The handler of inbox consumer [%s] has timed out on %s, but ignores the interrupt. It blocks the consumer until it returns. [Hint: give the call in this stack trace its own timeout]"
              .formatted(settings.name(), running.first.position()),
          new HandlerTimeoutException(timeout, running.thread));
      abortConnection.run();
    }
  }
}
