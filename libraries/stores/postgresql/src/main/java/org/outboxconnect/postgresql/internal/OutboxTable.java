package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.Installations;

/**
 * The names of an outbox table and of the objects that belong to it.
 *
 * @param oid the table's OID, which is part of the relay's advisory lock keys and of the name of
 *     the notification channel
 * @param name the table's name, quoted and with its schema
 * @param sequence the name of the sequence that fills the column {@code position}; null if there is
 *     no such sequence
 * @param parked the name of the table that lists the outbox's parked events
 */
record OutboxTable(long oid, String name, @Nullable String sequence, String parked) {

  // The query calls pg_get_serial_sequence only if the column position exists. The function would
  // fail on a missing column, and TableCheck should report that problem instead.
  private static final String FIND =
      """
      SELECT class.oid::bigint, format('%I.%I', home.nspname, class.relname),
        CASE WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'position')
          THEN pg_get_serial_sequence(format('%I.%I', home.nspname, class.relname), 'position') END,
        format('%I.%I', home.nspname, class.relname || '_parked')
      FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
      WHERE class.relkind IN ('r', 'p') AND class.oid = (
        SELECT coalesce(to_regclass(convert_from(rtrim(tgargs, '\\x00'), 'UTF8')), named)
        FROM to_regclass(?) AS named LEFT JOIN pg_trigger ON tgrelid = named AND tgname = 'outbox_forward' AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$')
      """;

  /**
   * Returns a row if {@link #find} may look for the outbox in the schema {@code outbox_connect}.
   * There are two conditions. First, Outbox Connect must be installed in that schema and in no
   * other schema of the database. With several installations, the outbox in {@code outbox_connect}
   * could belong to another service. Second, the role must have the privilege {@code USAGE} on the
   * schema. Without that privilege, looking up the table with {@code to_regclass} would fail.
   */
  private static final String MAY_USE_OWN_SCHEMA =
      """
      SELECT min(nspname::text) FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE relname = 'outbox_registry'
      HAVING bool_and(nspname = ?::name AND has_schema_privilege(relnamespace, 'USAGE'))
      """;

  /**
   * Finds the table with the configured name. The result is empty if there is no such table.
   *
   * <p>The name can refer to an adopted table, whose trigger {@code outbox_forward} forwards the
   * application's rows to an outbox. The result is then that outbox.
   *
   * <p>If the configured name is the default, {@code outbox}, and the search path has no outbox of
   * that name, this method also looks in the schema {@code outbox_connect}. It does so only if
   * Outbox Connect is installed in no other schema of the database.
   */
  static Optional<OutboxTable> find(Connection connection, String configured) throws SQLException {
    Optional<OutboxTable> named = read(connection, configured);
    boolean looksFurther =
        configured.equals("outbox")
            && named.map(OutboxTable::sequence).isEmpty()
            && !Jdbc.texts(connection, MAY_USE_OWN_SCHEMA, Installations.OWN_SCHEMA).isEmpty();
    return looksFurther
        ? read(connection, Installations.OWN_SCHEMA + ".outbox").or(() -> named)
        : named;
  }

  private static Optional<OutboxTable> read(Connection connection, String configured)
      throws SQLException {
    Queries.RowMapper<OutboxTable> table =
        row ->
            new OutboxTable(row.getLong(1), row.getString(2), row.getString(3), row.getString(4));
    return Queries.query(connection, FIND, table, configured).stream().findFirst();
  }

  /**
   * Returns the exception to throw when a relay finds that the table or its sequence has been
   * replaced by another of the same name.
   */
  UnusableTableException replaced() {
    return new UnusableTableException(
        new Problem(Problem.TABLE, "Table %s was replaced.".formatted(name)));
  }

  /**
   * Returns the {@code NOTIFY} channel on which the table's trigger {@code outbox_notify} wakes the
   * relay.
   */
  String channel() {
    return "outbox." + oid;
  }
}
