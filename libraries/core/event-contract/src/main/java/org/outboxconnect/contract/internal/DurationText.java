package org.outboxconnect.contract.internal;

import java.time.DateTimeException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the durations in the arguments and files of the monitor and {@code outboxctl}. */
public final class DurationText {

  private static final Pattern WITH_UNITS =
      Pattern.compile(
          "(?:(\\d{1,9})d)?(?:(\\d{1,9})h)?(?:(\\d{1,9})m)?(?:(\\d{1,9})s)?(?:(\\d{1,9})ms)?");

  private DurationText() {}

  /**
   * Parses a duration in one of two forms. The first consists of whole numbers with units, from the
   * largest unit to the smallest, such as {@code 500ms} or {@code 1h30m}. The second is ISO 8601,
   * such as {@code PT90M}. The result is empty if the text has neither form.
   */
  public static Optional<Duration> parse(String text) {
    Matcher parts = WITH_UNITS.matcher(text);
    if (!text.isEmpty() && parts.matches()) {
      return Optional.of(
          Duration.ofDays(number(parts, 1))
              .plusHours(number(parts, 2))
              .plusMinutes(number(parts, 3))
              .plusSeconds(number(parts, 4))
              .plusMillis(number(parts, 5)));
    }
    try {
      return Optional.of(Duration.parse(text));
    } catch (DateTimeException | ArithmeticException noDuration) {
      return Optional.empty();
    }
  }

  private static long number(Matcher parts, int group) {
    return parts.group(group) == null ? 0 : Long.parseLong(parts.group(group));
  }
}
