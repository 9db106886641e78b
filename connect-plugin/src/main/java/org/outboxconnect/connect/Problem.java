package org.outboxconnect.connect;

import java.sql.SQLException;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * What keeps the relay from working.
 *
 * @param key the setting that can mend it, or at least names the thing
 * @param text what was expected, what was found, and what to do; no secrets
 */
record Problem(String key, String text) {

  /** PgBouncer refuses settings of a session, which it can't keep. */
  private static final String POOLER =
      " [Hint: if that is a pooler, give the host and port of the server itself]";

  /** What a failed attempt to connect, or a refused statement, says. */
  static Problem of(SQLException failure) {
    String state = String.valueOf(failure.getSQLState());
    String key =
        switch (state) {
          case "28P01" -> DatabaseSettings.PASSWORD_CONFIG;
          case "28000" -> DatabaseSettings.USER_CONFIG;
          case "3D000" -> DatabaseSettings.NAME_CONFIG;
          default ->
              concernsTable(failure) ? PollingConfig.TABLE_CONFIG : DatabaseSettings.HOST_CONFIG;
        };
    String hint =
        switch (state) {
          case "08P01" -> POOLER;
          case "28P01" -> " [Hint: check the role and its password]";
          case "28000" -> " [Hint: check the role and pg_hba.conf]";
          default -> "";
        };
    return new Problem(key, "%s (SQLSTATE %s)%s".formatted(failure.getMessage(), state, hint));
  }

  /** Whether a statement failed on a missing object or privilege (SQLSTATE class 42). */
  static boolean concernsTable(SQLException failure) {
    return String.valueOf(failure.getSQLState()).startsWith("42");
  }

  ConnectException asException() {
    return new ConnectException("Cannot relay the outbox: %s: %s".formatted(key, text));
  }
}
