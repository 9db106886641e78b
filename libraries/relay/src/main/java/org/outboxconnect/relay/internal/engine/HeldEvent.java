package org.outboxconnect.relay.internal.engine;

import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked.State;

/**
 * An event that could not be published, and is being retried or is parked. This class counts the
 * attempts to send the event. {@link HeldEvents} tracks all such events.
 *
 * <p>If an event is parked for a failure in an SMT or a converter, the relay retries it
 * automatically, a limited number of times. The number of these retries is not stored separately,
 * but is derived from the stored attempts and the stored reason. When the event is parked, {@link
 * #attempts} is set to a starting value that depends only on the reason and the configured maximum
 * of attempts. Each failed retry adds one. The number of failed retries is therefore the attempts
 * minus the starting value, even after a relay has loaded the event again.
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
   * Counts a failed automatic retry of a parked event. If {@code why} again names a failure in an
   * SMT or a converter, the event keeps its original reason. A new reason could change the starting
   * value that {@link #failedRetries} subtracts from the attempts.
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
   * The starting value of {@link #attempts} for an event that is parked for a failure in an SMT or
   * a converter. If the connector could reproduce the failure, it parks the event after one
   * attempt. If it could not, the exception is unknown and the reason is {@link
   * Refusal#UNKNOWN_IN_CHAIN}. The event is then parked after {@code maxAttempts} attempts.
   */
  private int attemptsBeforeParking(int maxAttempts) {
    return reason.equals(Refusal.UNKNOWN_IN_CHAIN) ? maxAttempts : 1;
  }
}
