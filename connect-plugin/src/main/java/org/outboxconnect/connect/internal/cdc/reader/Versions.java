package org.outboxconnect.connect.internal.cdc.reader;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Checks the versions of Debezium and the PostgreSQL JDBC driver. The plugin's slim archive
 * includes neither library, so it runs with whichever versions are in the plugin folder.
 */
final class Versions {

  private static final Pattern MAJOR_MINOR = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");

  private Versions() {}

  /** Throws for versions that could confirm an LSN before Kafka has acknowledged its events. */
  static void requireSupported(String debezium, String driver) {
    if (isBefore(debezium, 2, 7)) {
      throw new ConnectException(
          ("Debezium %s is too old: OutboxCdcSource needs 2.7 or later."
                  + " [Hint: upgrade Debezium, or use the polling relay]")
              .formatted(debezium));
    }
    // When the JDBC driver 42.7 receives a keepalive message, it confirms that message's LSN to the
    // slot. That LSN can lie beyond events that Kafka has not acknowledged, so a crash could lose
    // those events. Debezium turns this behaviour off only from version 3.2 on.
    if (isBefore(debezium, 3, 2) && !isBefore(driver, 42, 7)) {
      throw new ConnectException(
          ("With Debezium %s, PostgreSQL driver %s can advance the slot past events that Kafka has"
                  + " not acknowledged. [Hint: use the driver 42.6 that this Debezium version comes"
                  + " with, upgrade to Debezium 3.2 or later, or use the polling relay]")
              .formatted(debezium, driver));
    }
  }

  /**
   * Whether a version is older than the given one. A version that cannot be parsed counts as new
   * enough.
   */
  private static boolean isBefore(String version, int major, int minor) {
    Matcher parts = MAJOR_MINOR.matcher(version);
    if (!parts.lookingAt()) {
      return false;
    }
    int actualMajor = Integer.parseInt(parts.group(1));
    return actualMajor < major
        || (actualMajor == major && Integer.parseInt(parts.group(2)) < minor);
  }
}
