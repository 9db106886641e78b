package org.outboxconnect.smt.internal.wal;

import java.util.Optional;
import org.outboxconnect.contract.internal.postgresql.OutboxChanges;

/**
 * The outbox that a logical decoding message was written for. Its name comes from the message's
 * prefix, which anybody who may connect to the database can choose.
 *
 * @param schema name of the schema
 * @param table name of the table
 */
public record MessageTable(String schema, String table) {

  static final String PREFIX = "outbox.";

  /**
   * The maximum length of a schema or table name, in characters. PostgreSQL's identifiers have at
   * most 63 bytes, so they cannot have more than 63 characters.
   */
  private static final int MAX_LENGTH = 63;

  /**
   * Whether a prefix addresses an outbox. This ignores case, as Debezium does when it filters
   * messages by their prefix.
   */
  public static boolean isMeantBy(String prefix) {
    return OutboxChanges.isMeantForOutbox(prefix);
  }

  /**
   * Parses a prefix. Empty unless it has exactly the form {@code outbox.<schema>.<table>} with
   * valid names. If the text after {@code outbox.} has several dots, the first of them separates
   * the schema from the table.
   */
  static Optional<MessageTable> of(String prefix) {
    int dot = prefix.indexOf('.', PREFIX.length());
    if (!prefix.startsWith(PREFIX) || dot < 0) {
      return Optional.empty();
    }
    String schema = prefix.substring(PREFIX.length(), dot);
    String table = prefix.substring(dot + 1);
    return isName(schema) && isName(table)
        ? Optional.of(new MessageTable(schema, table))
        : Optional.empty();
  }

  private static boolean isName(String text) {
    return !text.isEmpty() && text.length() <= MAX_LENGTH && PrintableText.isPrintable(text);
  }
}
