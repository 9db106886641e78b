package org.outboxconnect.sql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.outboxconnect.contract.internal.Queries;

/**
 * Calls the housekeeping functions of a PostgreSQL outbox. The connection must be in autocommit
 * mode.
 *
 * @param home the quoted schema of the functions
 */
public record PostgresExpiry(
    Connection connection, String table, String home, boolean isPartitioned) {
  /**
   * Finds the schema of an outbox's functions, and whether its table is partitioned. The query
   * finds the functions only if they are on the search path, or if they belong to the table's
   * owner. The functions belong to the table's owner if that role ran the migrations.
   */
  private static final String DESCRIBE =
      """
      SELECT pronamespace::regnamespace::text, relkind = 'p' FROM pg_catalog.pg_class, pg_catalog.pg_proc AS function
      WHERE pg_class.oid = pg_catalog.to_regclass(?) AND proname = 'outbox_cleanup' AND proargnames = '{keep, batch, outbox}'
        AND (proowner = relowner OR pg_catalog.pg_function_is_visible(function.oid))
      ORDER BY pronamespace = relnamespace DESC, pg_catalog.pg_function_is_visible(function.oid) DESC LIMIT 1
      """;

  /**
   * Looks up the outbox with this table name. The name is parsed as in an SQL statement, so it can
   * have a schema and quotes.
   */
  public static PostgresExpiry of(Connection connection, String table) throws SQLException {
    return Queries.query(
            connection,
            DESCRIBE,
            row -> new PostgresExpiry(connection, table, row.getString(1), row.getBoolean(2)),
            table)
        .stream()
        .findFirst()
        .orElseThrow(() ->
            new HintedSqlException(
                "Outbox %s does not exist".formatted(table),
                "run the outbox migrations, or correct the table's name",
                "42P01",
                0));
  }

  /**
   * Deletes expired rows and returns their number. For a partitioned outbox, it instead creates new
   * partitions, drops expired ones, and returns 0.
   */
  public long cleanUp(Duration retention) throws SQLException {
    if (!isPartitioned) {
      return repeat(
          "SELECT %s.outbox_cleanup(?::interval, outbox => ?::regclass)",
          retention.toString(), table);
    }
    Queries.run(
        connection, "SELECT %s.outbox_create_partitions(?::regclass)".formatted(home), table);
    Queries.run(
        connection,
        "CALL %s.outbox_drop_partitions(?::regclass, ?::interval, '{}'::name[])".formatted(home),
        table,
        retention.toString());
    return 0;
  }

  /** Calls a function until it changes no row, or the thread is interrupted. */
  private long repeat(String sql, Object... arguments) throws SQLException {
    long total = 0;
    long rows;
    do {
      rows = Queries.one(connection, sql.formatted(home), row -> row.getLong(1), arguments);
      total += rows;
    } while (rows > 0 && !Thread.currentThread().isInterrupted());
    return total;
  }
}
