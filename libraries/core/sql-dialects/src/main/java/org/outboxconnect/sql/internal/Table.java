package org.outboxconnect.sql.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;

/**
 * A table name that needs no quotes on any database.
 *
 * @param schema its schema; null for the connection's own
 */
public record Table(@Nullable String schema, String name) {

  private static final Pattern NAME =
      Pattern.compile("(?:([A-Za-z_]\\w{0,63})\\.)?([A-Za-z_]\\w{0,62})");

  /**
   * The maximum length of an outbox's name. The names of the outbox's other tables and of its
   * indexes add a suffix to this name, and must stay within MySQL's limit of 64 characters.
   */
  private static final int MAX_OUTBOX_LENGTH = 48;

  /** Reads {@code table} or {@code schema.table}, and rejects anything that would need quotes. */
  public static Table parse(String text) {
    Matcher parts = NAME.matcher(text.replaceAll("\"(\\w+)\"", "$1"));
    if (!parts.matches()) {
      throw invalid(text);
    }
    return new Table(parts.group(1), parts.group(2));
  }

  /**
   * Parses the name of an outbox, and rejects one that is too long or reserved. The outbox's other
   * tables are named after it.
   */
  public static Table outbox(String text) {
    Table table = parse(text);
    if (table.name.length() > MAX_OUTBOX_LENGTH) {
      throw invalid(text);
    } else if (table.name.matches(
        "(?i)inbox(_(progress|attempt|parked|received))?|outbox_schema_version")) {
      throw new InvalidInputException(
          "An outbox cannot be named %s, because the inbox or the migrations need that name"
              .formatted(table.name),
          "choose another");
    }
    return table;
  }

  /** Table {@code inbox} in a schema, or in the connection's own. */
  public static Table inbox(@Nullable String schema) {
    return parse(schema == null ? "inbox" : schema + ".inbox");
  }

  private static IllegalArgumentException invalid(String text) {
    return new InvalidInputException(
        "[%s] is not a valid table name outside PostgreSQL"
            .formatted(text.replaceAll("[^ -~]", "?")),
        "use table or schema.table, with up to %s ASCII letters, digits and _"
            .formatted(MAX_OUTBOX_LENGTH));
  }

  /** The table whose name is this one's with a suffix. */
  public Table with(String suffix) {
    return new Table(schema, name + "_" + suffix);
  }

  /** Another table in the same schema. */
  Table sibling(String other) {
    return new Table(schema, other);
  }

  /** The name as SQL writes it, with its schema if it has one. */
  @Override
  public String toString() {
    return schema == null ? name : schema + "." + name;
  }
}
