package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * Checks that the database has everything that the polling relay needs. The check runs when the
 * configuration is validated, at each start, and periodically.
 */
final class TableCheck {

  static final Problem NO_TABLE =
      new Problem(
          Problem.TABLE,
          "The table does not exist, or is not visible to the login role. [Hint: use schema.table; the outbox migrations create the table]");

  private static final String RUN_ROLES =
      "[Hint: grant the login role %s; if it has that role, run outboxctl install or schema/admin/1_roles.sql]"
          .formatted(Installations.role("poller"));

  /** Returns one row for each problem of the table, whose OID is the only parameter. */
  private static final String PROBLEMS =
      """
      WITH needed (name) AS (VALUES ('position'), ('id'), ('aggregate_type'), ('aggregate_id'),
             ('event_type'), ('payload'), ('headers'), ('created_at'), ('published_at')),
        outbox (oid) AS (SELECT ?::bigint::oid),
        missing (names) AS (
          SELECT string_agg(name, ', ') FROM needed, outbox
          WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox.oid AND attname = name))
      SELECT 'It lacks the columns ' || names || '. [Hint: if it is your own table, adopt it with outbox_adopt; see docs/guides/existing-tables.md]'
      FROM missing WHERE names IS NOT NULL
      UNION ALL
      SELECT 'No valid index on position WHERE published_at IS NULL. [Hint: the outbox migration creates it]'
      FROM outbox WHERE NOT EXISTS (
        SELECT FROM pg_index JOIN pg_attribute
          ON attrelid = indrelid AND attnum = indkey[0] AND attname = 'position'
        WHERE indrelid = outbox.oid AND indisvalid
          AND pg_get_expr(indpred, indrelid) = '(published_at IS NULL)')
      UNION ALL
      SELECT 'The login role lacks SELECT on it, or UPDATE on published_at. %1$s'
      FROM outbox, missing WHERE CASE WHEN names IS NULL THEN NOT (
        has_table_privilege(outbox.oid, 'SELECT')
        AND has_column_privilege(outbox.oid, 'published_at', 'UPDATE')) END
      UNION ALL
      SELECT 'Row-level security applies to the login role, and could silently hide rows or block updates. [Hint: ALTER ROLE ' || quote_ident(current_user) || ' BYPASSRLS]'
      FROM outbox WHERE row_security_active(outbox.oid)
      """
          .formatted(RUN_ROLES.replace("'", "''"));

  private static final String SEQUENCE =
      """
      SELECT has_sequence_privilege(seqrelid, 'SELECT'), seqcache = 1 AND seqincrement = 1
      FROM pg_sequence WHERE seqrelid = ?::regclass
      """;

  private static final String PARKED =
      """
      SELECT to_regclass(?) IS NOT NULL
        AND has_table_privilege(to_regclass(?), 'SELECT')
        AND has_table_privilege(to_regclass(?), 'INSERT')
        AND has_table_privilege(to_regclass(?), 'UPDATE')
        AND has_table_privilege(to_regclass(?), 'DELETE')
      """;

  private static final String TRIGGER =
      "SELECT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = ?::bigint::oid AND tgname = 'outbox_notify' AND tgfoid::regproc::text ~ 'outbox_notify_relay$')";

  private final Connection connection;
  private final OutboxTable table;

  private TableCheck(Connection connection, OutboxTable table) {
    this.connection = connection;
    this.table = table;
  }

  /** Returns the table's problems; none if it is usable. */
  static List<Problem> problems(Connection connection, StoreSettings settings) throws SQLException {
    Optional<OutboxTable> table = OutboxTable.find(connection, settings.table());
    if (table.isEmpty()) {
      return List.of(NO_TABLE);
    }
    TableCheck check = new TableCheck(connection, table.get());
    return Stream.of(
            check.ofTable(), check.ofSequence(), check.ofParked(), check.ofTrigger(settings))
        .flatMap(List::stream)
        .toList();
  }

  private List<Problem> ofTable() throws SQLException {
    return Queries.query(connection, PROBLEMS, row -> problem(row.getString(1)), table.oid());
  }

  private List<Problem> ofSequence() throws SQLException {
    if (table.sequence() == null) {
      return List.of(
          problem(
              "Column [position] has no sequence. [Hint: it must be GENERATED ALWAYS AS IDENTITY]"));
    }
    return Queries.one(connection, SEQUENCE, this::ofSequenceRow, table.sequence());
  }

  private List<Problem> ofSequenceRow(ResultSet row) throws SQLException {
    if (!row.getBoolean(1)) {
      return List.of(
          problem(
              "The login role lacks SELECT on the sequence for column [position]. " + RUN_ROLES));
    }
    return row.getBoolean(2)
        ? List.of()
        : List.of(
            problem(
                "The sequence for column [position] needs INCREMENT 1 and CACHE 1 to keep the events in order. [Hint: ALTER SEQUENCE %s INCREMENT 1 CACHE 1]"
                    .formatted(table.sequence())));
  }

  private List<Problem> ofParked() throws SQLException {
    return isTrue(PARKED, table.parked(), 5)
        ? List.of()
        : List.of(
            problem(
                "Table %s is missing, or the login role cannot read and write it. [Hint: if it is missing, run `%sSELECT outbox_create_polling('%s')`; then run schema/admin/1_roles.sql, and grant the login role %s]"
                    .formatted(
                        table.parked(),
                        Installations.IN_EITHER_SCHEMA,
                        table.name(),
                        Installations.role("poller"))));
  }

  private List<Problem> ofTrigger(StoreSettings settings) throws SQLException {
    return !settings.listens() || isTrue(TRIGGER, Long.toString(table.oid()), 1)
        ? List.of()
        : List.of(
            new Problem(
                Problem.NOTIFY,
                "Table %s has no outbox_notify trigger. [Hint: as its owner, run `%sSELECT outbox_notify(true, '%s')`; or set notify.enabled=false]"
                    .formatted(table.name(), Installations.IN_EITHER_SCHEMA, table.name())));
  }

  private boolean isTrue(String query, String parameter, int times) throws SQLException {
    return Queries.one(
        connection,
        query,
        row -> row.getBoolean(1),
        Collections.nCopies(times, parameter).toArray());
  }

  private Problem problem(String text) {
    return new Problem(Problem.TABLE, "Table %s: %s".formatted(table.name(), text));
  }
}
