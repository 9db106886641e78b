package org.outboxconnect.monitor.internal.command;

import java.time.Duration;
import org.outboxconnect.contract.internal.DurationText;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the value of a command-line option as a duration, which must be between one second and one
 * hour.
 */
final class Seconds implements ITypeConverter<Duration> {

  private static final Duration LEAST = Duration.ofSeconds(1);
  private static final Duration MOST = Duration.ofHours(1);

  @Override
  public Duration convert(String text) {
    Duration time = DurationText.parse(text).orElse(null);
    if (time == null || time.compareTo(LEAST) < 0 || time.compareTo(MOST) > 0) {
      throw new TypeConversionException("expected a duration from 1s to 1h");
    }
    return time;
  }
}
