package org.outboxconnect.connect.internal.cdc.change;

/**
 * Names an outbox table.
 *
 * @param installation the quoted name of the database schema whose table {@code outbox_registry}
 *     lists this outbox
 */
public record OutboxName(String installation, String schema, String name) {

  public String plainName() {
    return schema + "." + name;
  }

  public String quotedName() {
    return quote(schema) + "." + quote(name);
  }

  public static String quote(String identifier) {
    return '"' + identifier.replace("\"", "\"\"") + '"';
  }
}
