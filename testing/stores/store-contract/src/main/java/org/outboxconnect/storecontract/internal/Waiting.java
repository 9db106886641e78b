package org.outboxconnect.storecontract.internal;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** Waits for what a relay does in the background. */
public final class Waiting {

  private static final Duration DEADLINE = Duration.ofSeconds(90);

  private Waiting() {}

  /** The pauses grow, because frequent looks would slow down a store that is slow already. */
  public static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(
            (count, last) -> Duration.ofMillis(Math.min(1_000, Math.max(100, 20L * count))))
        .atMost(DEADLINE)
        .until(condition);
  }
}
