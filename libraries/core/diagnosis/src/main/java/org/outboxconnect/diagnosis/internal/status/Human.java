package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.util.Locale;

/**
 * Formats numbers for people to read, in the same way in all of the monitor's outputs. The numbers
 * are rounded, have units, and do not depend on the locale.
 */
public final class Human {

  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  private static final int STEP = 1_024;
  private static final double MILLIS = 1e3;
  private static final long MANY_DAYS = 10;

  private Human() {}

  /** Formats a size in a binary unit, for example {@code 4.8 GiB} or {@code 48 GiB}. */
  public static String bytes(long bytes) {
    return bytes((double) bytes);
  }

  /** Formats a size that need not be a whole number, in the same way as {@link #bytes(long)}. */
  public static String bytes(double bytes) {
    double value = Math.abs(bytes);
    int unit = 0;
    while (value >= STEP && unit < UNITS.length - 1) {
      value /= STEP;
      unit++;
    }
    String format = unit == 0 || value >= 10 ? "%.0f %s" : "%.1f %s";
    return (bytes < 0 ? "−" : "") + text(format, value, UNITS[unit]);
  }

  /**
   * Formats a duration in at most two units, for example {@code 3 h 12 min}; the rest is truncated.
   */
  public static String time(Duration time) {
    if (time.compareTo(Duration.ofSeconds(10)) < 0) {
      double seconds = time.toMillis() / MILLIS;
      return text(seconds == Math.rint(seconds) ? "%.0f s" : "%.1f s", seconds);
    }
    if (time.compareTo(Duration.ofMinutes(2)) < 0) {
      return text("%d s", time.toSeconds());
    }
    if (time.compareTo(Duration.ofHours(1)) < 0) {
      return text("%d min", time.toMinutes());
    }
    if (time.compareTo(Duration.ofDays(1)) < 0) {
      return two(time.toHours(), "h", time.toMinutesPart(), "min");
    }
    return time.toDays() < MANY_DAYS
        ? two(time.toDays(), "d", time.toHoursPart(), "h")
        : count(time.toDays()) + " d";
  }

  private static String two(long large, String unit, int small, String smallUnit) {
    return small == 0
        ? text("%d %s", large, unit)
        : text("%d %s %d %s", large, unit, small, smallUnit);
  }

  /** Formats a finite number of seconds as a duration. A value too large to convert is capped. */
  public static String seconds(double seconds) {
    return time(Duration.ofMillis(Math.round(seconds * MILLIS)));
  }

  /** Formats a number in groups of three digits, for example {@code 50,000,000}. */
  public static String count(long count) {
    return text("%,d", count);
  }

  /** Formats a number with its noun in the singular or plural: {@code 1 slot}, {@code 2 slots}. */
  public static String several(long count, String noun) {
    return count == 1 ? "1 " + noun : "%s %ss".formatted(count(count), noun);
  }

  @SuppressWarnings("AnnotateFormatMethod") // That annotation would be a new dependency.
  private static String text(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
