package org.outboxconnect.relay.internal.engine;

import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked.State;

/**
 * An event that could not be published, and is being retried or is parked. This class counts the
 * attempts to send the event. {@link HeldEvents} tracks all such events.
 */
final class HeldEvent {

  private static final int MAX_BACKOFF_SECONDS = 64;

  final Event event;
  int attempts;
  int uncountedAttempts;
  State state;
  String reason = "";
  boolean isInFlight;
  private final Ticker time;
  private long nextAttemptNanos;

  HeldEvent(Event event, int attempts, State state, Ticker time) {
    this.event = event;
    this.attempts = attempts;
    this.state = state;
    this.time = time;
    this.nextAttemptNanos = time.nanos();
  }

  boolean isDue() {
    return state != State.PARKED && !isInFlight && time.nanos() - nextAttemptNanos >= 0;
  }

  /** Schedules the next attempt. Each backoff is twice as long as the one before, up to a limit. */
  void backOff() {
    int seconds = Math.min(MAX_BACKOFF_SECONDS, 1 << Math.min(attempts + uncountedAttempts - 1, 6));
    nextAttemptNanos = time.nanos() + TimeUnit.SECONDS.toNanos(seconds);
  }

  /** Removes the last attempt from the count, and makes the next attempt due at once. */
  void cancelAttempt() {
    attempts = Math.max(0, attempts - 1);
    nextAttemptNanos = time.nanos();
  }

  void park(String why, int maxAttempts) {
    state = State.PARKED;
    reason = why;
    if (Refusal.isReasonInChain(why)) {
      attempts = attemptsBeforeParking(maxAttempts);
    }
  }

  /**
   * Counts a failed automatic retry of a parked event. The relay makes such retries if the event
   * was parked for a failure in an SMT or a converter. If {@code why} again names such a failure,
   * the event keeps its original reason. {@link #failedRetries} needs that reason to calculate how
   * many of the attempts were retries.
   */
  void countFailedRetry(String why) {
    attempts++;
    reason = Refusal.isReasonInChain(why) ? reason : why;
  }

  /**
   * The number of automatic retries that have failed since the event was parked for a failure in an
   * SMT or a converter.
   */
  int failedRetries(int maxAttempts) {
    return attempts - attemptsBeforeParking(maxAttempts);
  }

  /**
   * The number of attempts that is stored when the event is parked for a failure in an SMT or a
   * converter. If the connector could reproduce the failure, it parks the event after one attempt.
   * If it could not, the reason is {@link Refusal#UNKNOWN_IN_CHAIN}, and the event is parked after
   * {@code maxAttempts} attempts. When a relay later loads the parked event, it subtracts this
   * number from the stored attempts to count the automatic retries.
   */
  private int attemptsBeforeParking(int maxAttempts) {
    return reason.equals(Refusal.UNKNOWN_IN_CHAIN) ? maxAttempts : 1;
  }
}
