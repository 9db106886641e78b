package org.outboxconnect.contract.internal.postgresql;

/**
 * Helps to find an <i>installation</i>, which is a schema in which the outbox migrations ran. An
 * installation has to be distinguished from a schema in which a user's own objects have the same
 * names as those of Outbox Connect.
 */
public final class Installations {

  /**
   * The schema that the documentation recommends for an installation. Tools look there if they find
   * no installation on the search path.
   */
  public static final String OWN_SCHEMA = "outbox_connect";

  /**
   * SQL that puts the two usual schemas of an installation on the search path. An error message
   * puts it before a suggested statement if the installation's schema is not known.
   */
  public static final String IN_EITHER_SCHEMA = "SET search_path = outbox_connect, public; ";

  /**
   * An SQL condition that tests whether a function in pg_proc is in an installation's schema. It
   * recognizes such a schema by the private function {@code outbox_create_table}, which every
   * version creates.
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
