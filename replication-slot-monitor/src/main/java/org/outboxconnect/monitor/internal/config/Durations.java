package org.outboxconnect.monitor.internal.config;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.DurationText;

/**
 * Parses and formats durations such as {@code 500ms}, {@code 15s}, {@code 1h30m}, or in ISO 8601.
 */
public final class Durations {

  private static final Map<String, Duration> UNITS =
      Map.of(
          "ms", Duration.ofMillis(1),
          "s", Duration.ofSeconds(1),
          "m", Duration.ofMinutes(1),
          "h", Duration.ofHours(1),
          "d", Duration.ofDays(1));

  private Durations() {}

  /** Parses a duration; null if the text is not one. */
  public static @Nullable Duration parse(String text) {
    return DurationText.parse(text).orElse(null);
  }

  /**
   * Formats a duration in the largest unit that gives a whole number, for example {@code 90s} or
   * {@code 2m}.
   */
  static String text(Duration time) {
    return UNITS.entrySet().stream()
        .filter(unit -> time.toMillis() % unit.getValue().toMillis() == 0)
        .max(Map.Entry.comparingByValue())
        .map(unit -> time.toMillis() / unit.getValue().toMillis() + unit.getKey())
        .orElseThrow();
  }
}
