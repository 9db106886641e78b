package org.outboxconnect.schema.internal;

/** Marks a schema that an installation has created, so that no other schema is ever dropped. */
public final class CreatedSchema {

  /** The schema's comment. */
  public static final String COMMENT = "Created by Outbox Connect.";

  private CreatedSchema() {}

  /** Returns the statement that marks a schema. The name must already be quoted. */
  public static String mark(String schema) {
    return "COMMENT ON SCHEMA %s IS '%s';".formatted(schema, COMMENT);
  }
}
