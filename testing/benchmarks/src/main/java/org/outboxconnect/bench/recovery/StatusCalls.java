package org.outboxconnect.bench.recovery;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.bench.outboxctl.PackagedJar;
import org.outboxconnect.stack.process.Wait;

/** Times {@code outboxctl status} at one pace, so that it slows long and short drains alike. */
final class StatusCalls implements AutoCloseable {

  private static final int PAUSE_SECONDS = 20;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final PackagedJar outboxctl;
  private final PrintStream progress;
  private double longestSeconds;
  private int failures;

  StatusCalls(PackagedJar outboxctl, PrintStream progress) {
    this.outboxctl = outboxctl;
    this.progress = progress;
  }

  /** Makes one call beside the whole backlog, and the later ones in the background. */
  @SuppressWarnings("FutureReturnValueIgnored") // a call counts its own failure
  void start() {
    call();
    timer.scheduleWithFixedDelay(this::call, PAUSE_SECONDS / 2, PAUSE_SECONDS, TimeUnit.SECONDS);
  }

  private synchronized void call() {
    long start = System.nanoTime();
    try {
      outboxctl.runWithFindings("\"findings\"", "status", "--output=json");
    } catch (IOException e) {
      failures++;
      progress.println(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    longestSeconds = Math.max(longestSeconds, (System.nanoTime() - start) / 1e9);
  }

  synchronized double longestSeconds() {
    return longestSeconds;
  }

  synchronized int failures() {
    return failures;
  }

  /** Waits for a running call, which may be the longest. */
  @Override
  public void close() {
    timer.shutdown();
    Wait.require("outboxctl status to end", Duration.ofMinutes(5), timer::isTerminated);
  }
}
