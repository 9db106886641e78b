package org.outboxconnect.schema.internal;

/**
 * Marks a schema that was created in order to install Outbox Connect. Uninstalling may drop only a
 * schema with this mark, so a schema of the user's is never dropped.
 */
public final class CreatedSchema {

  /** The text of the {@code COMMENT ON SCHEMA} that serves as the mark. */
  public static final String COMMENT = "Created by Outbox Connect.";

  private CreatedSchema() {}

  /** Returns the statement that marks a schema. The name must already be quoted. */
  public static String mark(String schema) {
    return "COMMENT ON SCHEMA %s IS '%s';".formatted(schema, COMMENT);
  }
}
