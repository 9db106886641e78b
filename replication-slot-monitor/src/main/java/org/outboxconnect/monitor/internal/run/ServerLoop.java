package org.outboxconnect.monitor.internal.run;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;

/**
 * Polls one server in its own thread: at once, then at a fixed rate. Missed polls are skipped, and
 * a poll that throws does not end the loop. Thread-safe.
 */
final class ServerLoop implements AutoCloseable {

  /**
   * Determines when the loop counts as hanging. That is the case if no poll has finished for this
   * many poll intervals plus {@link ServerPoller#DEADLINE}, the time limit of one poll.
   */
  private static final int HANGING_INTERVALS = 4;

  private static final Logger LOG = System.getLogger(ServerLoop.class.getName());

  private final String server;
  private final Duration interval;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private volatile long finished = System.nanoTime();

  private ServerLoop(String server, Duration interval, Runnable poll, Runnable end) {
    if (interval.isNegative() || interval.isZero()) {
      throw new IllegalArgumentException("The poll interval must be positive, but is " + interval);
    }
    this.server = server;
    this.interval = interval;
    this.thread = new SmallThreads("outbox-monitor-" + server).newThread(() -> loop(poll, end));
  }

  /** Starts the thread, which calls {@code end} after its last poll. */
  static ServerLoop start(String server, Duration interval, Runnable poll, Runnable end) {
    ServerLoop loop = new ServerLoop(server, interval, poll, end);
    loop.thread.start();
    return loop;
  }

  /**
   * Returns the time at which the next poll is due. The last poll was due at {@code due}, and ended
   * at {@code now}. All values are in nanoseconds.
   */
  static long nextDue(long due, long now, long interval) {
    return due + (Math.max(0, now - due) / interval + 1) * interval;
  }

  private void loop(Runnable poll, Runnable end) {
    try {
      long due = System.nanoTime();
      do {
        guarded(poll);
        finished = System.nanoTime();
        due = nextDue(due, finished, interval.toNanos());
      } while (!stopped.await(due - finished, TimeUnit.NANOSECONDS));
    } catch (InterruptedException interrupted) {
      LOG.log(Level.ERROR, "Polling of server [{0}] was interrupted and has stopped", server);
    } finally {
      guarded(end);
    }
  }

  private void guarded(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException unexpected) {
      LOG.log(
          Level.ERROR, "Internal error while polling server [%s]".formatted(server), unexpected);
    }
  }

  /** Whether the thread is running and has recently finished a poll, as of {@code nanoTime}. */
  boolean isAlive(long nanoTime) {
    return thread.isAlive()
        && nanoTime - finished
            < interval.multipliedBy(HANGING_INTERVALS).plus(ServerPoller.DEADLINE).toNanos();
  }

  /** Ends the loop after the poll in flight, without waiting. */
  void stop() {
    stopped.countDown();
  }

  /** Stops the loop, and waits up to two seconds for it. */
  @Override
  public void close() {
    stop();
    try {
      thread.join(2_000);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
