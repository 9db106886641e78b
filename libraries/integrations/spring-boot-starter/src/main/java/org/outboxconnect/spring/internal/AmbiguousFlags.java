package org.outboxconnect.spring.internal;

import java.util.List;
import java.util.function.Predicate;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.env.Environment;

/**
 * Warns about a boolean property that the starter reads differently than Spring's binding does.
 * Examples are the value {@code yes}, and {@code true} with a trailing space. The starter does not
 * switch to Spring's interpretation, because upgrading the starter must not turn a feature on or
 * off.
 */
final class AmbiguousFlags {

  private record Flag(String property, Predicate<String> isOn) {}

  private static final Flag RELAY = new Flag("outbox.relay.enabled", Boolean::parseBoolean);
  private static final List<Flag> OTHERS =
      List.of(
          new Flag("outbox.housekeeping.enabled", AmbiguousFlags::isNotFalse),
          new Flag("management.health.outbox.enabled", AmbiguousFlags::isNotFalse));

  private AmbiguousFlags() {}

  static void warn(Environment environment) {
    if (environment.getProperty("outbox.relay.embedded", Boolean.class) == null) {
      warn(environment, RELAY);
    }
    OTHERS.forEach(flag -> warn(environment, flag));
  }

  private static void warn(Environment environment, Flag flag) {
    Boolean meant;
    try {
      meant = environment.getProperty(flag.property, Boolean.class);
    } catch (ConversionException notABoolean) {
      return; // Spring cannot read the value as a boolean either, so there is nothing to compare.
    }
    String text = environment.getProperty(flag.property, "");
    if (meant != null && meant != flag.isOn.test(text)) {
      LogFactory.getLog(AmbiguousFlags.class)
          .warn(
              "%1$s is [%2$s], which the starter reads as %3$s. [Hint: set %1$s=%4$s, without a trailing space]"
                  .formatted(flag.property, text, !meant, meant));
    }
  }

  private static boolean isNotFalse(String text) {
    return !text.equalsIgnoreCase("false");
  }
}
