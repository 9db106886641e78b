package org.outboxconnect.monitor.watch;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Controls the PostgreSQL driver's log, which repeats each failure at every attempt and quotes the
 * URL. Thread-safe.
 */
public final class DriverLog {

  /**
   * The driver's logger. It is held strongly, because the log manager discards unreferenced loggers
   * and their levels.
   */
  private static final Logger DRIVER = Logger.getLogger("org.postgresql");

  private DriverLog() {}

  /** Disables the driver's log. Call it again after the log manager is reset. */
  public static void silence() {
    DRIVER.setLevel(Level.OFF);
  }
}
