package org.outboxconnect.client.internal;

/**
 * Hints for error messages. They apply if an application's test has dropped or truncated all tables
 * of a schema, including the tables of Outbox Connect.
 */
public final class TestResets {

  private static final String OWN_SCHEMA =
      "install into a separate schema, with the starter's outbox.migrations.schema=outbox_connect or outboxctl install --schema outbox_connect";

  /** The hint for a missing table or function. */
  public static final String AFTER_DROP =
      "If a test cleans the schema, as Flyway's clean does, " + OWN_SCHEMA;

  /** The hint for an inbox that has lost its rows. */
  public static final String AFTER_TRUNCATE =
      "If a test has truncated all tables, exclude inbox, inbox_*, outbox and outbox_* from that, or "
          + OWN_SCHEMA;

  private TestResets() {}
}
