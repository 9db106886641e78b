package org.outboxconnect.monitor.internal.command;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets the monitor close its resources before the JVM exits. The monitor waits in {@link #await}
 * until the JVM starts to shut down. A shutdown hook then delays the exit until the monitor has
 * closed its resources and called {@link #close}, or until a timeout expires.
 */
final class ShutdownHook implements AutoCloseable {

  private static final Logger LOG = System.getLogger(ShutdownHook.class.getName());

  /**
   * How long shutdown waits for resources to close. This is less than the 10 seconds that container
   * runtimes give between SIGTERM and SIGKILL.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(8);

  private final CountDownLatch told = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);

  ShutdownHook() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::end, "outbox-monitor-end"));
  }

  private void end() {
    told.countDown();
    try {
      if (!closed.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
        LOG.log(Level.WARNING, "Shutdown did not finish within {0}", PATIENCE);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns when SIGTERM or Ctrl-C starts the JVM's shutdown, or the thread is interrupted. */
  void await() {
    try {
      told.await();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Lets the JVM exit. */
  @Override
  public void close() {
    closed.countDown();
  }
}
