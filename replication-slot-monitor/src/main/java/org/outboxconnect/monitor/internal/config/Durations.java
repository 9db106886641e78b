package org.outboxconnect.monitor.internal.config;

import java.time.Duration;
import java.util.Map;

/** Formats the durations of the configuration. {@code DurationText} reads them. */
final class Durations {

  private static final Map<String, Duration> UNITS =
      Map.of(
          "ms", Duration.ofMillis(1),
          "s", Duration.ofSeconds(1),
          "m", Duration.ofMinutes(1),
          "h", Duration.ofHours(1),
          "d", Duration.ofDays(1));

  private Durations() {}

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
