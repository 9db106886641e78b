package org.outboxconnect.client.internal;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Drops the events that this thread writes while it applies an event again. These <i>follow-ups</i>
 * would get new IDs, so their consumers would repeat what the first ones have caused. The operator
 * who starts a replay decides whether they are dropped.
 */
public final class FollowUps {
  /** Counts the dropped events; null while this thread drops none. */
  private static final ThreadLocal<@Nullable AtomicInteger> DROPPED = new ThreadLocal<>();

  private FollowUps() {}

  /** Drops this thread's events until {@link #stopDropping} is called. */
  public static void startDropping() {
    DROPPED.set(new AtomicInteger());
  }

  /** Lets this thread write events again, and returns how many it has dropped. */
  public static int stopDropping() {
    AtomicInteger dropped = DROPPED.get();
    if (dropped == null) {
      return 0;
    }
    DROPPED.remove();
    return dropped.get();
  }

  /** Whether the caller must drop the events that it was about to write, which are then counted. */
  public static boolean drop(int events) {
    AtomicInteger dropped = DROPPED.get();
    if (dropped != null) {
      dropped.addAndGet(events);
    }
    return dropped != null;
  }
}
