package org.outboxconnect.operations.internal.cli;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import org.outboxconnect.contract.internal.DurationText;

/** Reads the times and durations in arguments. */
public final class Times {

  /** The accepted forms of a time, for the description of an option. */
  public static final String FORMS =
      "2026-03-01T09:30:00+01:00, 2026-03-01 (midnight UTC), or an age such as 2h";

  /**
   * The longest duration that an argument may specify. Subtracting a longer duration from the
   * current time would give a timestamp that a database cannot store.
   */
  private static final Duration LONGEST = Duration.ofDays(150_000);

  private Times() {}

  /**
   * A time from the command line.
   *
   * @param reading a sentence that tells the user how the argument was interpreted. A command
   *     prints it, for example with the list of changes that the user is asked to confirm
   */
  public record Time(Instant instant, String reading) {}

  /** Reads one of the {@link #FORMS}. A time of day without an offset is ambiguous and refused. */
  public static Time time(String option, String text, Clock clock) {
    String value = text.strip();
    try {
      if (DurationText.parse(value).isPresent()) {
        return read(option, value, clock.instant().minus(duration(option, value)), " ago");
      } else if (value.matches("\\d{4}-\\d\\d-\\d\\d")) {
        Instant midnight = LocalDate.parse(value).atStartOfDay(ZoneOffset.UTC).toInstant();
        return read(option, value, midnight, ", midnight UTC");
      }
      // Also accept the form that psql prints: a space instead of the T, and an offset of whole
      // hours. An offset without a colon, such as +0100, is accepted too.
      String iso = value.toUpperCase(Locale.ROOT).replaceFirst(" ", "T").replace(" ", "");
      iso = iso.replaceFirst("([+-]\\d\\d)(\\d\\d)$", "$1:$2");
      return read(option, value, OffsetDateTime.parse(iso).toInstant(), "");
    } catch (DateTimeParseException invalid) {
      throw CommandException.usage(
          "%s [%s] is not a date, a time with an offset, or an age".formatted(option, text),
          "use " + FORMS);
    }
  }

  private static Time read(String option, String text, Instant instant, String suffix) {
    return new Time(instant, "%s is %s (%s%s).".formatted(option, instant, text, suffix));
  }

  /** Reads a duration such as {@code 90s}, {@code 2h} or {@code 1d12h}. */
  public static Duration duration(String option, String text) {
    return DurationText.parse(text.strip())
        .filter(
            time -> !time.isNegative() && time.toNanosPart() == 0 && time.compareTo(LONGEST) <= 0)
        .orElseThrow(
            () ->
                CommandException.usage(
                    "%s [%s] is not a duration".formatted(option, text),
                    "use whole numbers with the units d, h, m and s, such as 7d or 1h30m"));
  }

  /**
   * Formats a duration in the form that {@link #duration} parses, such as {@code 1d12h}. Fractions
   * of a second are dropped.
   */
  public static String format(Duration time) {
    String text =
        "%dd%dh%dm%ds"
            .formatted(
                time.toDays(), time.toHoursPart(), time.toMinutesPart(), time.toSecondsPart())
            .replaceAll("(?<!\\d)0[dhms]", "");
    return text.isEmpty() || time.isNegative() ? "0s" : text;
  }
}
