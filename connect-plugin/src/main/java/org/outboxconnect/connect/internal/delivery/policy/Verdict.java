package org.outboxconnect.connect.internal.delivery.policy;

import org.jspecify.annotations.Nullable;

/**
 * The decision of the {@link Policy} on how a task reacts to an {@link Observation}.
 *
 * @param restart the restart to request; null if the task keeps running, or has failed and is not
 *     to be restarted
 * @param explanation the text for operators, without the event's content; may be empty
 */
public record Verdict(Action action, @Nullable Restart restart, String explanation) {

  static final Verdict CONTINUE = of(Action.NONE);

  /** What happens to the event that the observation is about. */
  public enum Action {
    NONE,
    /**
     * The event is sent again, without a limit on the attempts, because nothing shows that it is at
     * fault.
     */
    RETRY,
    /**
     * The failure counts as one of the event's limited attempts. The event is sent again, or parked
     * if it has no attempt left.
     */
    RETRY_AND_COUNT,
    /** The event and all other events of its topic wait until the topic accepts records again. */
    HOLD_TOPIC,
    PARK
  }

  /** A restart to request: its delay, and the history that the new task gets. */
  public record Restart(int afterSeconds, History history) {}

  static Verdict of(Action action) {
    return new Verdict(action, null, "");
  }

  static Verdict restartNow(Action action, History history, String explanation) {
    return restartAfter(0, action, history, explanation);
  }

  static Verdict restartAfter(int seconds, Action action, History history, String explanation) {
    return new Verdict(
        action, new Restart(seconds, history.withOrigin(History.Origin.FAULT)), explanation);
  }
}
