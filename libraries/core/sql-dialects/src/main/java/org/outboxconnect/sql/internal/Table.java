package org.outboxconnect.sql.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;

/**
 * A table name that needs no quotes on any database.
 *
 * @param schema the table's schema, or null for the connection's default schema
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
   * Parses the name of an outbox, and rejects a name that is too long or reserved. The length is
   * limited because the names of the outbox's other tables add a suffix to this name.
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

  /**
   * Returns the table {@code inbox} in the given schema. If the schema is null, the table is in the
   * connection's default schema.
   */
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

  /**
   * Returns the table in the same schema whose name is this table's name, an underscore and the
   * suffix.
   */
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
