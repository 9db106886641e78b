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
    return "\"%s\".\"%s\"".formatted(schema.replace("\"", "\"\""), name.replace("\"", "\"\""));
  }
}
