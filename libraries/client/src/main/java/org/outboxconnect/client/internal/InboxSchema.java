package org.outboxconnect.client.internal;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.outboxconnect.sql.internal.Table;

/** The schema of the inbox's tables and functions. Thread-safe. */
public final class InboxSchema {

  /**
   * The instance that does not qualify names, so that the connection's search path resolves them.
   */
  public static final InboxSchema SEARCH_PATH = new InboxSchema("");

  /**
   * The accepted schema names, which are safe both as a quoted identifier and inside a string
   * literal.
   */
  private static final Pattern NAME = Pattern.compile("[\\w-]{1,63}");

  private static final Pattern OBJECT = Pattern.compile("(?<=FROM |INTO |UPDATE |')(?=inbox)");

  private final String prefix;
  private final Map<String, String> qualified = new ConcurrentHashMap<>();

  private InboxSchema(String prefix) {
    this.prefix = prefix;
  }

  /**
   * Returns the schema with this name, which is spelled as in the catalog.
   *
   * @throws IllegalArgumentException unless it has 1 to 63 ASCII letters, digits, _ or -
   */
  public static InboxSchema named(String name) {
    if (!NAME.matcher(requireNonNull(name, "schema")).matches()) {
      throw new IllegalArgumentException(
          "The inbox schema must have 1 to 63 ASCII letters, digits, _ or -. [Hint: give its name without quotes, for example outbox_connect]");
    }
    return new InboxSchema('"' + name + "\".");
  }

  /**
   * Prepares a statement, after prefixing the names of the inbox's tables and functions with this
   * schema. The SQL must be one of this library's constant statements.
   */
  public PreparedStatement prepare(Connection connection, String sql) throws SQLException {
    return connection.prepareStatement(qualify(sql));
  }

  String qualify(String sql) {
    return prefix.isEmpty()
        ? sql
        : qualified.computeIfAbsent(
            sql,
            plain ->
                OBJECT
                    .matcher(plain)
                    .replaceAll(prefix)
                    .replaceAll("inbox_(record|claim)\\(", "inbox_$1_local("));
  }

  /** Returns the table {@code inbox} of this schema, for a database other than PostgreSQL. */
  public Table table() {
    return Table.inbox(prefix.isEmpty() ? null : prefix.substring(1, prefix.length() - 2));
  }
}
