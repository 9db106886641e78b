package org.outboxconnect.contract.internal.postgresql;

/**
 * Finds the schema of an outbox, and distinguishes it from a schema in which a user's own objects
 * have the same names as those of Outbox Connect.
 */
public final class Installations {

  /**
   * The schema that the documentation recommends for an installation. Tools look there if they find
   * no installation on the search path.
   */
  public static final String OWN_SCHEMA = "outbox_connect";

  /** The SQL that precedes a statement in a hint if the installation's schema is not known. */
  public static final String IN_EITHER_SCHEMA = "SET search_path = outbox_connect, public; ";

  /**
   * An SQL condition on a row of pg_proc: the function is in an installation's schema. It looks for
   * a private function that every version creates.
   */
  public static final String CONTAIN_FUNCTION =
      "pronamespace IN (SELECT pronamespace FROM pg_catalog.pg_proc WHERE proname = 'outbox_create_table' AND proargnames = '{original, schema_name, table_name}')";

  private Installations() {}

  /**
   * Returns a phrase that tells the reader of an error message how to look up one of the
   * installation's roles. The purpose, such as {@code relay}, selects the role.
   */
  public static String role(String purpose) {
    return "the role that `%sSELECT outbox_role('%s')` returns"
        .formatted(IN_EITHER_SCHEMA, purpose);
  }
}
