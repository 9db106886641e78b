package org.outboxconnect.bench.recovery;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.outboxctl.PackagedJar;
import org.outboxconnect.stack.process.Wait;

/** Times {@code outboxctl status} at one pace, so that it slows long and short drains alike. */
final class StatusCalls implements AutoCloseable {

  private static final int PAUSE_SECONDS = 20;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final PackagedJar outboxctl;
  private double longestSeconds;
  private @Nullable IOException failure;

  StatusCalls(PackagedJar outboxctl) {
    this.outboxctl = outboxctl;
  }

  /** Makes one call beside the whole backlog, and the later ones in the background. */
  @SuppressWarnings("FutureReturnValueIgnored") // a call keeps its own failure
  void start() {
    call();
    timer.scheduleWithFixedDelay(this::call, PAUSE_SECONDS / 2, PAUSE_SECONDS, TimeUnit.SECONDS);
  }

  private synchronized void call() {
    long start = System.nanoTime();
    try {
      outboxctl.runWithFindings("\"findings\"", "status", "--output=json");
    } catch (IOException e) {
      failure = e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    longestSeconds = Math.max(longestSeconds, (System.nanoTime() - start) / 1e9);
  }

  /** Returns the time of the longest call, or throws the failure of any call. */
  synchronized double longestSeconds() throws IOException {
    if (failure != null) {
      throw failure;
    }
    return longestSeconds;
  }

  /** Waits for a running call, which may be the longest. */
  @Override
  public void close() {
    timer.shutdown();
    Wait.require("outboxctl status to end", Duration.ofMinutes(5), timer::isTerminated);
  }
}
