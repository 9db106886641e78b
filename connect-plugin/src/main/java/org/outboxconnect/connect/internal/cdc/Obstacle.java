package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;

/**
 * Remembers that sessions keep failing before their streams have caught up, whatever the cause.
 * After a few seconds of that, the stream <i>rests</i> between its attempts, and the tables supply
 * the events. Only the task's thread uses this class.
 */
final class Obstacle {

  private static final int TOLERATED_FAILURES = 2;
  private static final long TOLERATED_NANOS = Duration.ofSeconds(3).toNanos();
  private static final Duration FIRST_REST = Duration.ofSeconds(10);
  private static final int MAX_DOUBLINGS = 6;

  private int failures;
  private int rests;
  private long firstNanos;
  private long lastNanos;
  private boolean mustRest;
  private @Nullable String reason;

  void failed(Exception failure, long nanos) {
    firstNanos = failures++ == 0 ? nanos : firstNanos;
    lastNanos = nanos;
    mustRest = true;
    reason =
        Failures.sqlCause(failure)
            .map(Obstacle::describe)
            .orElse(describe(failure.getClass().getSimpleName()));
  }

  /** Quotes only our own messages, because every monitoring role can read the result. */
  private static String describe(SQLException failure) {
    return failure.getClass() == SQLException.class
        ? "reading it fails: " + failure.getMessage()
        : describe("SQLSTATE " + failure.getSQLState());
  }

  private static String describe(String error) {
    return "reading it fails with %s, as the worker's log explains".formatted(error);
  }

  void clear() {
    failures = 0;
    rests = 0;
  }

  /** Returns why the stream fails, if that has lasted for too long to wait for it. */
  Optional<String> lasting() {
    return Optional.ofNullable(reason)
        .filter(any -> failures > TOLERATED_FAILURES && lastNanos - firstNanos >= TOLERATED_NANOS);
  }

  /** Whether the stream has failed since its last rest. */
  boolean mustRest() {
    return mustRest;
  }

  /**
   * Returns how long the next rest lasts. Rests get longer, because each attempt ends a session,
   * and so restarts the waits before the automatic retries of parked events.
   */
  Duration rest() {
    return FIRST_REST.multipliedBy(1L << Math.min(rests, MAX_DOUBLINGS));
  }

  void rested() {
    rests++;
    mustRest = false;
  }
}
