package org.outboxconnect.relay.internal.engine;

import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked.State;

/**
 * An event that could not be published, and is being retried or is parked. To <i>park</i> an event
 * is to stop its normal retries, and to record it in the database for an operator. This class
 * counts the attempts to send the event. {@link HeldEvents} tracks all such events.
 *
 * <p>If an event is parked for a failure in an SMT or a converter, the relay retries it
 * automatically, a limited number of times. The database stores the event's attempts and the reason
 * for parking it, but no separate count of these retries. This class derives that count as follows.
 *
 * <p>When the event is parked, {@link #attempts} is set to a starting value. Each failed retry adds
 * one, so the number of failed retries is the attempts minus the starting value. The starting value
 * depends only on the reason and on the configured maximum of attempts. A relay can therefore
 * compute that value again after it has loaded the event from the database.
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
   * a converter. The value is the number of attempts after which such an event is parked.
   *
   * <p>To learn the exception, the connector tries to reproduce the failure with a copy of the SMTs
   * and converters. If the failure recurs, the event is parked after one attempt. Otherwise, the
   * exception stays unknown, and the event is parked after {@code maxAttempts} attempts, with the
   * reason {@link Refusal#UNKNOWN_IN_CHAIN}.
   */
  private int attemptsBeforeParking(int maxAttempts) {
    return reason.equals(Refusal.UNKNOWN_IN_CHAIN) ? maxAttempts : 1;
  }
}
