package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.sql.internal.Table;

/**
 * Removes the published events of one outbox. It never removes an event that is not published.
 *
 * <p>The role needs the outbox's housekeeper role, and its owner role for a partitioned outbox.
 * {@code SELECT outbox_role('housekeeper')} returns the name. Each batch commits separately.
 * Immutable; several threads or processes may run it at once.
 */
public final class OutboxHousekeeping {

  /** The functions are where the table's owner ran the migrations, or on the search path. */
  private static final String DESCRIBE =
      """
      SELECT pronamespace::regnamespace::text, relkind = 'p' FROM pg_catalog.pg_class, pg_catalog.pg_proc AS function
      WHERE pg_class.oid = pg_catalog.to_regclass(?) AND proname = 'outbox_cleanup'
        AND (proowner = relowner OR pg_catalog.pg_function_is_visible(function.oid))
      ORDER BY pronamespace = relnamespace DESC, pg_catalog.pg_function_is_visible(function.oid) DESC LIMIT 1
      """;

  private final DataSource dataSource;
  private final TableName table;
  private final Duration retention;

  private record Layout(String home, boolean partitioned) {}

  private interface Job {
    long run(Connection connection, Layout layout) throws SQLException;
  }

  private interface OtherJob {
    long run(SqlDatabase database) throws SQLException;
  }

  private OutboxHousekeeping(DataSource dataSource, TableName table, Duration retention) {
    this.dataSource = dataSource;
    this.table = table;
    this.retention = retention;
  }

  /** For the table {@code outbox} on the search path, with a retention of seven days. */
  public static OutboxHousekeeping of(DataSource dataSource) {
    return new OutboxHousekeeping(
        requireNonNull(dataSource, "dataSource"), TableName.parse("outbox"), Duration.ofDays(7));
  }

  /** The same for another outbox, named as in {@link OutboxWriter.Builder#table}. */
  public OutboxHousekeeping table(String name) {
    return new OutboxHousekeeping(
        dataSource, TableName.parse(requireNonNull(name, "name")), retention);
  }

  /** The same with another time for which published events are kept. */
  public OutboxHousekeeping retention(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException(
          "The retention is negative. [Hint: use zero to keep no published events]");
    }
    return new OutboxHousekeeping(dataSource, table, time);
  }

  /**
   * Sets {@code published_at} of the retained rows that a CDC relay has delivered. One call notes
   * the rows, and a later one marks them, so call it about once a minute.
   *
   * @return the number of rows marked
   */
  public long markPublished() throws SQLException {
    return run(
        database -> 0, // the polling relay marks them
        (connection, layout) ->
            repeat(
                connection,
                "SELECT %s.outbox_mark_published(outbox => ?::regclass)".formatted(layout.home()),
                table.quoted()));
  }

  /**
   * Deletes the events that were published longer ago than the retention. For a partitioned outbox
   * it creates the partitions of the next seven days, and drops the expired ones instead.
   *
   * @return the number of rows deleted, not counting those of dropped partitions
   */
  public long cleanUp() throws SQLException {
    return run(
        database -> Expiry.cleanUp(database, Table.outbox(table.unquoted()), retention),
        (connection, layout) -> {
          if (!layout.partitioned()) {
            return repeat(
                connection,
                "SELECT %s.outbox_cleanup(?::interval, outbox => ?::regclass)"
                    .formatted(layout.home()),
                retention.toString(),
                table.quoted());
          }
          call(
              connection,
              "SELECT %s.outbox_create_partitions(?::regclass)".formatted(layout.home()),
              table.quoted());
          String slots =
              call(
                  connection,
                  "SELECT ARRAY(SELECT slot_name FROM %s.outbox_shards WHERE outbox_table = ?::regclass AND relay <> 'polling')::text"
                      .formatted(layout.home()),
                  table.quoted());
          call(
              connection,
              "CALL %s.outbox_drop_partitions(?::regclass, ?::interval, ?::name[])"
                  .formatted(layout.home()),
              table.quoted(),
              retention.toString(),
              slots);
          return 0;
        });
  }

  private long run(OtherJob elsewhere, Job onPostgres) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      if (Sql.of(connection).isEmpty()) {
        return run(connection, onPostgres);
      }
    }
    try (SqlDatabase database = new SqlDatabase(dataSource, Duration.ZERO)) {
      return elsewhere.run(database);
    }
  }

  private long run(Connection connection, Job job) throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(true);
    try {
      return job.run(connection, describe(connection));
    } finally {
      if (!autoCommit && !connection.isClosed()) {
        connection.setAutoCommit(false);
      }
    }
  }

  private Layout describe(Connection connection) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(DESCRIBE)) {
      statement.setString(1, table.quoted());
      try (ResultSet row = statement.executeQuery()) {
        if (!row.next()) {
          throw new SQLException(
              "Outbox %s does not exist. [Hint: run the outbox migrations, or correct the table's name]"
                  .formatted(table.quoted()),
              "42P01");
        }
        return new Layout(row.getString(1), row.getBoolean(2));
      }
    }
  }

  /** Calls a function until it changes no row, or the thread is interrupted. */
  private static long repeat(Connection connection, String sql, String... arguments)
      throws SQLException {
    long total = 0;
    long rows;
    do {
      rows = Long.parseLong(call(connection, sql, arguments));
      total += rows;
    } while (rows > 0 && !Thread.currentThread().isInterrupted());
    return total;
  }

  private static String call(Connection connection, String sql, String... arguments)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < arguments.length; i++) {
        statement.setString(i + 1, arguments[i]);
      }
      if (!statement.execute()) {
        return "";
      }
      try (ResultSet row = statement.getResultSet()) {
        row.next();
        return row.getString(1);
      }
    }
  }
}
