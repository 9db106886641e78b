package org.outboxconnect.connect.internal;

import org.apache.kafka.connect.errors.ConnectException;

/** The slim archive has no JDBC driver, and Connect reports a LinkageError without its cause. */
public final class JdbcDriver {

  private JdbcDriver() {}

  /**
   * Call this before the first use of the driver's classes.
   *
   * @throws ConnectException if the plugin folder has no usable driver
   */
  public static void require() {
    try {
      Class.forName("org.postgresql.Driver");
    } catch (ClassNotFoundException | LinkageError e) {
      throw new ConnectException(
          "Cannot load the PostgreSQL JDBC driver. [Hint: install the full archive, or put postgresql-<version>.jar into the folder with the slim archive's jars; then restart the worker]",
          e);
    }
  }
}
