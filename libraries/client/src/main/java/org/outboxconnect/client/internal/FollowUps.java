package org.outboxconnect.client.internal;

import java.lang.System.Logger.Level;
import org.jspecify.annotations.Nullable;

/**
 * Drops the events that this thread writes while it applies an event again. These <i>follow-ups</i>
 * would get new IDs, so their consumers would repeat what the first ones have caused. The operator
 * who starts a replay decides whether they are dropped.
 */
public final class FollowUps {
  private static final ThreadLocal<@Nullable FollowUps> CURRENT = new ThreadLocal<>();

  private int dropped;
  private boolean hasEnded;

  private FollowUps() {}

  /** Returns what another thread needs to drop events with this one; null if this drops none. */
  public static @Nullable FollowUps current() {
    return CURRENT.get();
  }

  /** Makes this thread behave like the one on which {@link #current} returned the argument. */
  public static void setCurrent(@Nullable FollowUps followUps) {
    CURRENT.set(followUps);
  }

  /** Drops this thread's events until {@link #stopDropping} is called. */
  public static void startDropping() {
    CURRENT.set(new FollowUps());
  }

  /** Lets this thread write events again, and returns how many have been dropped so far. */
  public static int stopDropping() {
    FollowUps current = current();
    if (current == null) {
      return 0;
    }
    CURRENT.remove();
    return current.end();
  }

  /** Whether the caller must drop the events that it was about to write, which are then counted. */
  public static boolean drop(int events) {
    FollowUps current = current();
    if (current != null && !current.count(events)) {
      System.getLogger(FollowUps.class.getName())
          .log(
              Level.INFO,
              "Dropped {0} follow-up events of a replayed event after its listener has ended, so no metric counts them",
              events);
    }
    return current != null;
  }

  private synchronized boolean count(int events) {
    dropped += events;
    return !hasEnded;
  }

  private synchronized int end() {
    hasEnded = true;
    return dropped;
  }
}
