package org.outboxconnect.schema.internal;

/** Marks a schema that an installation has created, so that only such a one is ever dropped. */
public final class CreatedSchema {

  /** The schema's comment. */
  public static final String COMMENT = "Created by Outbox Connect.";

  private CreatedSchema() {}

  /** The statement for a schema, whose name is given with its quotes. */
  public static String mark(String schema) {
    return "COMMENT ON SCHEMA %s IS '%s';".formatted(schema, COMMENT);
  }
}
