package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.SqlDatabase;

/** Table {@code inbox}, for pruning. Each call is a separate transaction. */
public final class InboxTable {

  /** Before all messages; the driver writes it as {@code -infinity}. */
  public static final OffsetDateTime OLDEST = OffsetDateTime.MIN;

  private static final double MILLIS = 1000.0;
  // In seconds, because a day may have 23 hours in the session's time zone.
  private static final String CUTOFF = "SELECT clock_timestamp() - make_interval(secs => ?)";
  // A skip scan of the primary key: there are few names and many messages.
  private static final String CONSUMERS =
      """
      WITH RECURSIVE names (consumer) AS (
        SELECT min(consumer) FROM inbox
        UNION ALL
        SELECT (SELECT min(inbox.consumer) FROM inbox WHERE inbox.consumer > names.consumer)
        FROM names WHERE names.consumer IS NOT NULL)
      SELECT consumer FROM names WHERE consumer IS NOT NULL""";
  private static final String PRUNE = "SELECT deleted, reached FROM inbox_prune_until(?, ?, ?)";

  private final DataSource dataSource;
  private final InboxSchema schema;
  private final PostgresSql sql;

  /** Does not connect yet. */
  public InboxTable(DataSource dataSource, InboxSchema schema) {
    this.dataSource = dataSource;
    this.schema = schema;
    this.sql = new PostgresSql(schema);
  }

  /** How many messages one call deleted, and where the next call continues. */
  public record Batch(int deleted, OffsetDateTime reached) {}

  /** The time that is {@code keep} ago by the database's clock. */
  public OffsetDateTime cutoff(Duration keep) throws SQLException {
    return run(
        connection ->
            sql.query(
                    connection,
                    CUTOFF,
                    row -> row.getObject(1, OffsetDateTime.class),
                    keep.toMillis() / MILLIS)
                .get(0),
        other -> Sql.instant(other.now(schema.table())).minus(keep).atOffset(ZoneOffset.UTC));
  }

  /** The consumers that have messages in the table. */
  public Set<String> consumers() throws SQLException {
    List<String> names =
        run(
            connection -> sql.query(connection, CONSUMERS, row -> row.getString(1)),
            other ->
                other.query(
                    "SELECT DISTINCT consumer FROM " + schema.table(), row -> row.getString(1)));
    return new TreeSet<>(names);
  }

  /** Deletes up to {@code limit} messages that were received between the two times. */
  public Batch prune(OffsetDateTime until, OffsetDateTime after, int limit) throws SQLException {
    PostgresSql.RowMapper<Batch> batch =
        row -> new Batch(row.getInt(1), row.getObject(2, OffsetDateTime.class));
    return run(
        connection -> sql.query(connection, PRUNE, batch, until, after, limit).get(0),
        other -> new Batch(Expiry.prune(other, schema.table(), until.toInstant(), limit), after));
  }

  /** A pool may hand out connections with auto-commit off or at another isolation level. */
  private <T> T run(
      Transactions.Body<T, RuntimeException> onPostgres, SqlDatabase.Work<T> elsewhere)
      throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      if (Sql.of(connection).isEmpty()) {
        connection.setAutoCommit(true);
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        return onPostgres.run(connection);
      }
    }
    try (SqlDatabase database = new SqlDatabase(dataSource, Duration.ZERO)) {
      return database.call(elsewhere);
    }
  }
}
