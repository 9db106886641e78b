package org.outboxconnect.contract.internal.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import org.outboxconnect.contract.internal.Queries;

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

  /** The oldest outbox migration on which the programs of this release work. */
  public static final int OLDEST_OUTBOX = 37;

  /**
   * Returns a row if a schema states at least the given version. The query reads the source of the
   * function that states it, because calling the function would need privileges.
   */
  private static final String HAS_VERSION =
      """
      SELECT FROM pg_catalog.pg_proc WHERE pronamespace = pg_catalog.to_regnamespace(?) AND proname = ?::name AND pronargs = 0
        AND substring(prosrc FROM 'SELECT ([0-9]{1,9}) -- of Outbox Connect')::integer >= ?
      """;

  private Installations() {}

  /**
   * Whether an installation lacks the migration with this version. The check needs no privileges.
   *
   * @param schema the installation's schema, quoted for SQL
   * @param part {@code outbox} or {@code inbox}
   */
  public static boolean isOlderThan(Connection connection, String schema, String part, int version)
      throws SQLException {
    String function = part + "_installed_version";
    return Queries.query(connection, HAS_VERSION, row -> true, schema, function, version).isEmpty();
  }

  /**
   * Returns a phrase that tells the reader of an error message how to look up one of the
   * installation's roles. The purpose, such as {@code relay}, selects the role.
   */
  public static String role(String purpose) {
    return "the role that `%sSELECT outbox_role('%s')` returns"
        .formatted(IN_EITHER_SCHEMA, purpose);
  }
}
