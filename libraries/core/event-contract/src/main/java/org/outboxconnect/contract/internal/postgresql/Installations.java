package org.outboxconnect.contract.internal.postgresql;

/** Tells the schema of an outbox from one in which a user's function has one of our names. */
public final class Installations {

  /** For a row of pg_proc: its schema has a private function that every version creates. */
  public static final String CONTAIN_FUNCTION =
      "pronamespace IN (SELECT pronamespace FROM pg_catalog.pg_proc WHERE proname = 'outbox_create_table' AND proargnames = '{original, schema_name, table_name}')";

  private Installations() {}
}
