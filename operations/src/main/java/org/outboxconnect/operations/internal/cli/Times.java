package org.outboxconnect.operations.internal.cli;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.function.Consumer;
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
   * Reads one of the {@link #FORMS}. A time of day without an offset is ambiguous and refused.
   *
   * @param readings receives a sentence that tells the user how the argument was interpreted
   */
  public static Instant time(String option, String text, Clock clock, Consumer<String> readings) {
    String value = text.strip();
    Instant instant;
    String suffix = "";
    try {
      if (DurationText.parse(value).isPresent()) {
        instant = clock.instant().minus(duration(option, value));
        suffix = " ago";
      } else if (value.matches("\\d{4}-\\d\\d-\\d\\d")) {
        instant = LocalDate.parse(value).atStartOfDay(ZoneOffset.UTC).toInstant();
        suffix = ", midnight UTC";
      } else {
        // Also accept the form that psql prints: a space instead of the T, and an offset of whole
        // hours. An offset without a colon, such as +0100, is accepted too.
        String iso = value.toUpperCase(Locale.ROOT).replaceFirst(" ", "T").replace(" ", "");
        instant =
            OffsetDateTime.parse(iso.replaceFirst("([+-]\\d\\d)(\\d\\d)$", "$1:$2")).toInstant();
      }
    } catch (DateTimeParseException invalid) {
      throw CommandException.usage(
          "%s [%s] is not a date, a time with an offset, or an age".formatted(option, text),
          "use " + FORMS);
    }
    readings.accept("%s is %s (%s%s).".formatted(option, instant, value, suffix));
    return instant;
  }

  /** Reads a duration such as {@code 90s}, {@code 2h} or {@code 1d12h}. */
  public static Duration duration(String option, String text) {
    return DurationText.parse(text.strip())
        .filter(
            time -> !time.isNegative() && time.toNanosPart() == 0 && time.compareTo(LONGEST) <= 0)
        .orElseThrow(() ->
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
