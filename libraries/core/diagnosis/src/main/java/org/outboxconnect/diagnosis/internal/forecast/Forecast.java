package org.outboxconnect.diagnosis.internal.forecast;

import java.time.Duration;
import java.util.OptionalDouble;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * Forecasts when a slot will reach a limit. At such a limit, the slot is invalidated or removed, or
 * its server stops. A <i>WAL limit</i> restricts the amount of WAL, and a <i>time limit</i>
 * restricts how long the slot may be inactive; see {@link Headroom}.
 *
 * @param outageBudgetSeconds how long the slot would take to reach a limit if its consumer stopped
 *     now. If the slot has a time limit, the budget is at most the time that this limit leaves.
 *     Without a time limit, the budget is infinity if the server writes no WAL, and null if the WAL
 *     limit or the rate of WAL is unknown. Even a healthy slot has a finite budget if it has a
 *     limit, so use this figure for capacity planning, not for paging on-call.
 * @param timeToExhaustionSeconds how long the slot will take to reach a limit if it stays in its
 *     current state. A WAL limit counts only while the slot is stuck, which means that its consumer
 *     is failing to catch up. A time limit counts only while the slot is inactive. The value is
 *     infinity if the slot is not stuck and no time limit is counting down, and null if it is
 *     unknown. Use this figure for paging.
 * @param limit the limit that is reached first; null if unknown
 * @param lowConfidence whether the server's rate of WAL has been observed for less than a day
 * @param batchExceedsRoom whether the WAL that the server wrote in the busiest hour of the last day
 *     exceeds the slot's remaining headroom in bytes
 */
public record Forecast(
    @Nullable Double outageBudgetSeconds,
    @Nullable Double timeToExhaustionSeconds,
    @Nullable Limit limit,
    boolean lowConfidence,
    boolean batchExceedsRoom) {

  /**
   * Computes the forecast from a slot's headroom and the server's WAL load.
   *
   * @param stuck whether the slot's consumer is failing to catch up
   */
  public static Forecast of(Headroom headroom, WalLoad load, boolean stuck) {
    Headroom.Room room = headroom.room();
    Headroom.Time time = headroom.time();
    OptionalDouble byWal =
        room == null ? OptionalDouble.empty() : load.secondsToWrite(room.bytes());
    OptionalDouble byTime =
        time == null ? OptionalDouble.empty() : OptionalDouble.of(time.left().toMillis() / 1e3);
    boolean timeRuns = time != null && time.running();
    return new Forecast(
        min(byWal, byTime),
        exhaustion(byWal, byTime, stuck, timeRuns),
        limit(room, time, byWal, byTime),
        load.isLowConfidence(),
        room != null && load.largestHourBytes() > room.bytes());
  }

  private static @Nullable Double exhaustion(
      OptionalDouble byWal, OptionalDouble byTime, boolean stuck, boolean timeRuns) {
    if (!stuck && !timeRuns) {
      return Double.POSITIVE_INFINITY;
    }
    OptionalDouble never = OptionalDouble.of(Double.POSITIVE_INFINITY);
    return min(stuck ? byWal : never, timeRuns ? byTime : OptionalDouble.empty());
  }

  private static @Nullable Limit limit(
      Headroom.@Nullable Room room,
      Headroom.@Nullable Time time,
      OptionalDouble byWal,
      OptionalDouble byTime) {
    if (time != null && byTime.orElse(0) <= byWal.orElse(Double.POSITIVE_INFINITY)) {
      return time.limit();
    }
    return room == null ? null : room.limit();
  }

  private static @Nullable Double min(OptionalDouble one, OptionalDouble other) {
    return DoubleStream.concat(one.stream(), other.stream())
        .boxed()
        .min(Double::compare)
        .orElse(null);
  }

  /** Whether the time to exhaustion is less than {@code span}; false if it is unknown. */
  public boolean endsWithin(Duration span) {
    Double time = timeToExhaustionSeconds;
    return time != null && time < span.toMillis() / 1e3;
  }
}
