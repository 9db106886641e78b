package org.outboxconnect.diagnosis.internal.forecast;

import java.util.Arrays;
import java.util.OptionalDouble;

/**
 * The number of WAL bytes that a server has written in each recent minute, oldest minute first.
 * Immutable.
 *
 * <p>The class forecasts how long it takes to write a given amount of WAL. With 24 hours of
 * history, the forecast is the shorter of two estimates:
 *
 * <ul>
 *   <li>The first estimate ({@link #replay}) assumes that the server will write as much WAL in each
 *       coming minute as it did in the same minute one day earlier. This estimate anticipates
 *       nightly and hourly batch jobs. In one example with a nightly job, it gave 4 hours of
 *       warning, whereas the second estimate alone gave only 7 minutes.
 *   <li>The second estimate assumes that the mean rate of the last hour continues. It is needed to
 *       detect a change in load.
 * </ul>
 *
 * <p>With less than 24 hours of history, the forecast has low confidence. It then uses the mean
 * rate of the last 5 minutes or the mean rate of the whole history, whichever is higher.
 */
public final class WalLoad {

  private static final int DAY = 1_440;
  private static final int HOUR = 60;
  private static final int FEW = 5;
  private static final double MINUTE_SECONDS = 60;

  private final long[] bytes;

  private WalLoad(long[] bytes) {
    this.bytes = bytes;
  }

  /** Creates the load from a history, using at most its last 24 hours. */
  public static WalLoad ofMinutes(long[] minuteBytes) {
    int from = Math.max(0, minuteBytes.length - DAY);
    return new WalLoad(Arrays.copyOfRange(minuteBytes, from, minuteBytes.length));
  }

  /** Whether the history covers less than a day. */
  public boolean isLowConfidence() {
    return bytes.length < DAY;
  }

  /** The most WAL written in any 60 consecutive minutes. */
  public long largestHourBytes() {
    long hour = 0;
    long largest = 0;
    for (int minute = 0; minute < bytes.length; minute++) {
      hour += bytes[minute] - (minute < HOUR ? 0 : bytes[minute - HOUR]);
      largest = Math.max(largest, hour);
    }
    return largest;
  }

  /**
   * Estimates the seconds until the given amount of WAL is written.
   *
   * @return the estimate; infinity if the server writes no WAL; empty if the history does not cover
   *     a full minute yet
   */
  public OptionalDouble secondsToWrite(long room) {
    if (bytes.length == 0) {
      return OptionalDouble.empty();
    }
    if (room <= 0) {
      return OptionalDouble.of(0);
    }
    return OptionalDouble.of(
        isLowConfidence()
            ? seconds(room, Math.max(mean(FEW), mean(bytes.length)))
            : Math.min(replay(room), seconds(room, mean(HOUR))));
  }

  private double mean(int minutes) {
    int from = Math.max(0, bytes.length - minutes);
    return Arrays.stream(bytes, from, bytes.length).sum() / (double) (bytes.length - from);
  }

  private static double seconds(long room, double bytesPerMinute) {
    return room / bytesPerMinute * MINUTE_SECONDS;
  }

  private double replay(long room) {
    long day = Arrays.stream(bytes).sum();
    if (day == 0) {
      return Double.POSITIVE_INFINITY;
    }
    // Count the whole days first, and then the minutes for the remaining bytes. Subtracting 1
    // ensures that at least 1 byte remains, as minutesUntil requires, even if "room" is an exact
    // multiple of one day's WAL.
    long wholeDays = (room - 1) / day;
    return (wholeDays * DAY + minutesUntil(room - wholeDays * day)) * MINUTE_SECONDS;
  }

  /**
   * Returns how many minutes the server took, from the start of the recorded day, to write {@code
   * rest} bytes. {@code rest} must be between 1 and the day's total.
   */
  private double minutesUntil(long rest) {
    long left = rest;
    int minute = 0;
    while (left > bytes[minute]) {
      left -= bytes[minute];
      minute++;
    }
    return minute + left / (double) bytes[minute];
  }
}
