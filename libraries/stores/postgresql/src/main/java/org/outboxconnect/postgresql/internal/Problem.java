package org.outboxconnect.postgresql.internal;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.relay.store.StoreException;

/**
 * Describes a problem that keeps the relay from working.
 *
 * @param key the name of the connector setting that the problem concerns
 * @param text a message that says what was expected, what was found, and what to do. It must not
 *     contain secrets.
 */
public record Problem(String key, String text) {

  static final String HOST = "database.hostname";
  static final String TABLE = "table";
  static final String NOTIFY = "notify.enabled";

  /**
   * The advice that is appended to the error "protocol violation" (SQLSTATE 08P01). The likely
   * cause is the connection pooler PgBouncer. PgBouncer cannot preserve the session settings that a
   * client passes when it connects, so it rejects such a client with this error.
   */
  private static final String POOLER =
      " [Hint: if that is a pooler, give the host and port of the server itself]";

  /** Converts a failed attempt to connect, or a refused statement, into a problem. */
  static Problem of(SQLException failure) {
    if (failure instanceof UnusableTableException unusable) {
      return unusable.problem();
    }
    String state = String.valueOf(failure.getSQLState());
    String text = "%s (SQLSTATE %s)".formatted(failure.getMessage(), state);
    Optional<String> remedy = Restrictions.remedy(failure);
    if (remedy.isPresent()) {
      return new Problem(TABLE, "%s [Hint: %s]".formatted(text, remedy.get()));
    }
    return switch (state) {
      case "08P01" -> new Problem(HOST, text + POOLER);
      case "28P01" ->
          new Problem("database.password", text + " [Hint: check the role and its password]");
      case "28000" ->
          new Problem("database.user", text + " [Hint: check the role and pg_hba.conf]");
      case "3D000" -> new Problem("database.dbname", text);
      default -> new Problem(concernsTable(failure) ? TABLE : HOST, text);
    };
  }

  /** Whether a statement failed on a missing object or privilege (SQLSTATE class 42). */
  static boolean concernsTable(SQLException failure) {
    return String.valueOf(failure.getSQLState()).startsWith("42");
  }

  /**
   * Converts a failure into a {@link StoreException}. The driver's exception is not attached,
   * because it may quote a row.
   */
  static StoreException failureOf(SQLException failure) {
    StoreException.Kind kind;
    if (failure instanceof UnusableTableException || concernsTable(failure)) {
      kind = StoreException.Kind.UNUSABLE;
    } else {
      kind =
          Jdbc.isTransient(failure) ? StoreException.Kind.TRANSIENT : StoreException.Kind.PERMANENT;
    }
    return new StoreException(kind, of(failure).text(), null);
  }
}
