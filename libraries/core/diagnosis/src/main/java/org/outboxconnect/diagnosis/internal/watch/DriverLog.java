package org.outboxconnect.diagnosis.internal.watch;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Turns off the PostgreSQL JDBC driver's own log. That log would repeat a failure at every
 * connection attempt, and would quote the database URL. Thread-safe.
 */
public final class DriverLog {

  /**
   * The driver's logger. This field keeps a strong reference to it, because the log manager would
   * discard an unreferenced logger together with the level that was set on it.
   */
  private static final Logger DRIVER = Logger.getLogger("org.postgresql");

  private DriverLog() {}

  /** Disables the driver's log. Call it again after the log manager is reset. */
  public static void silence() {
    DRIVER.setLevel(Level.OFF);
  }
}
