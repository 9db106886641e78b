package org.outboxconnect.client.internal.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.contract.internal.Queries;

/**
 * The name of an outbox table, from which the names of its functions are derived.
 *
 * @param schema the schema's name as in the catalog; empty to use the search path
 * @param table the table's name as in the catalog
 */
public record TableName(String schema, String table) {

  // PostgreSQL silently truncates longer names. A table's name must leave room for the suffixes of
  // its functions, so that names such as outbox_write and outbox_append remain distinct.
  private static final int MAX_IDENTIFIER_BYTES = 63;
  private static final int MAX_TABLE_BYTES = MAX_IDENTIFIER_BYTES - "_append".length();
  // Matches one part of a qualified name, followed by a dot or by the end of the text. The part is
  // either plain or in double quotes. Inside the quotes, "" stands for one quote character.
  private static final Pattern PART =
      Pattern.compile("\\G(?:\"(?<quoted>(?:[^\"]|\"\")*)\"|(?<plain>[^\".]*))(?<after>\\.|$)");

  /** Rejects a name that the database cannot store. */
  public TableName {
    checkPart("schema", schema, MAX_IDENTIFIER_BYTES);
    checkPart("table", table, MAX_TABLE_BYTES);
    if (table.isBlank()) {
      throw new IllegalArgumentException("Outbox table has a blank name. [Hint: name the table]");
    }
  }

  /** Reads {@code table} or {@code schema.table}; see {@code OutboxWriter.Builder.table}. */
  public static TableName parse(String name) {
    List<String> parts = new ArrayList<>();
    Matcher part = PART.matcher(name);
    boolean more = true;
    while (more && part.find()) {
      String plain = part.group("plain");
      parts.add(plain == null ? part.group("quoted").replace("\"\"", "\"") : plain);
      more = !part.group("after").isEmpty();
    }
    if (more || parts.size() > 2 || parts.stream().anyMatch(String::isBlank)) {
      throw new IllegalArgumentException(
          ("Outbox table [%s] is not a valid name: expected table or schema.table. [Hint:"
                  + " double-quote a part that contains a dot or a quote]")
              .formatted(Text.printable(name, 2 * MAX_IDENTIFIER_BYTES)));
    }
    return parts.size() == 1
        ? new TableName("", parts.get(0))
        : new TableName(parts.get(0), parts.get(1));
  }

  private static void checkPart(String what, String part, int maxBytes) {
    if (Text.unstorable(part).isPresent()) {
      throw new IllegalArgumentException(
          "Outbox %s [%s] contains %s, which PostgreSQL cannot store. [Hint: correct the name]"
              .formatted(
                  what,
                  Text.printable(part, MAX_IDENTIFIER_BYTES),
                  Text.unstorable(part).orElseThrow()));
    }
    int bytes = part.getBytes(UTF_8).length;
    if (bytes > maxBytes) {
      throw new IllegalArgumentException(
          "Outbox %s [%s] has %d bytes, expected at most %d. [Hint: use a shorter name]"
              .formatted(what, Text.printable(part, MAX_IDENTIFIER_BYTES), bytes, maxBytes));
    }
  }

  /** Returns the quoted name of the table's function with this suffix. */
  public String function(String suffix) {
    String function = Queries.identifier(table + suffix);
    return schema.isEmpty() ? function : Queries.identifier(schema) + "." + function;
  }

  /**
   * Returns the name without quotes, for a database other than PostgreSQL. On those databases, only
   * names that need no quoting are supported.
   */
  public String unquoted() {
    return schema.isEmpty() ? table : schema + "." + table;
  }

  /** The table's quoted name. */
  public String quoted() {
    return function("");
  }

  /** Returns the table's quoted name as an SQL string literal. */
  String literal() {
    return literal(quoted());
  }

  /**
   * Returns a text as an SQL string literal. The literal uses the E'...' syntax, so its meaning
   * does not depend on the setting standard_conforming_strings.
   */
  static String literal(String text) {
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'";
  }
}
