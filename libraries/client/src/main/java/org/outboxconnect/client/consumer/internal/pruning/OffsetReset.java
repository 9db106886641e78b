package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;

/**
 * The parsed value of the Kafka consumer setting {@code auto.offset.reset}.
 *
 * @param everything whether a group without offsets starts at the first record of the log
 * @param reach if {@code everything} is false, the maximum age of the existing records that such a
 *     group reads; zero if it reads none of them
 */
public record OffsetReset(boolean everything, Duration reach) {

  private static final String BY_DURATION = "by_duration:";

  /**
   * Parses the setting, and throws {@link IllegalArgumentException} for a value that Kafka does not
   * know.
   */
  public static OffsetReset parse(String text) {
    String lower = text.strip().toLowerCase(Locale.ROOT);
    return switch (lower) {
      case "earliest" -> new OffsetReset(true, Duration.ZERO);
      case "latest", "none" -> new OffsetReset(false, Duration.ZERO);
      default -> byDuration(text, lower);
    };
  }

  private static OffsetReset byDuration(String text, String lower) {
    try {
      if (lower.startsWith(BY_DURATION)) {
        Duration reach = Duration.parse(lower.substring(BY_DURATION.length()));
        if (!reach.isNegative()) {
          return new OffsetReset(false, reach);
        }
      }
    } catch (DateTimeParseException noDuration) {
      // The exception below reports the invalid value.
    }
    throw new IllegalArgumentException(
        "auto.offset.reset is [%s]: expected earliest, latest, none or by_duration:<ISO-8601>, for example by_duration:P7D"
            .formatted(text));
  }
}
