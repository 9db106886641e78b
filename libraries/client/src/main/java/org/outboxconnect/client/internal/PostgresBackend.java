package org.outboxconnect.client.internal;

import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.internal.PostgresExpiry;

/** The {@link Backend} for PostgreSQL. It calls the SQL functions that the migrations create. */
public record PostgresBackend(Connection connection) implements Backend {

  /**
   * An SQL expression that raises {@code synchronous_commit} from off to on until the transaction
   * ends. Every other value already waits for the flush and is left as it is.
   */
  public static final String DURABLE_COMMIT =
      """
      CASE WHEN pg_catalog.current_setting('synchronous_commit') = 'off'
        THEN pg_catalog.set_config('synchronous_commit', 'on', true) END\
      """;

  // Lists the names of the consumers that have inbox rows. The query jumps from one name to the
  // next in the primary key's index. That avoids reading every row, which matters because there are
  // few names and many rows.
  private static final String CONSUMERS =
      """
      WITH RECURSIVE names (consumer) AS (
        SELECT min(consumer) FROM inbox
        UNION ALL
        SELECT (SELECT min(inbox.consumer) FROM inbox WHERE inbox.consumer > names.consumer)
        FROM names WHERE names.consumer IS NOT NULL)
      SELECT consumer FROM names WHERE consumer IS NOT NULL\
      """;

  // The order prevents deadlocks with inbox_record, which inserts in the same order.
  private static final String INSERT_MISSING =
      """
      INSERT INTO inbox (consumer, message_id)
      SELECT ?, id FROM pg_catalog.unnest(?::uuid[]) AS id ORDER BY id
      ON CONFLICT (consumer, message_id) DO NOTHING\
      """;

  @Override
  public boolean abortsTransactions() {
    return true;
  }

  @Override
  public SqlDialect.TransactionMark markTransaction() {
    return () -> true;
  }

  @Override
  public void requireDurableCommit() throws SQLException {
    Queries.run(connection, "SELECT " + DURABLE_COMMIT);
  }

  @Override
  public Optional<InboxDefect> findDefect(InboxSchema schema) throws SQLException {
    return Queries.one(
            connection,
            schema.qualify(InboxDefect.QUERY),
            row -> Optional.ofNullable(row.getString(1)))
        .map(InboxDefect::valueOf);
  }

  @Override
  public void forget(InboxSchema schema, String consumer, UUID message) throws SQLException {
    Queries.run(
        connection,
        schema.qualify("DELETE FROM inbox WHERE consumer = ? AND message_id = ?"),
        consumer,
        message);
  }

  /**
   * Inserts those of the IDs that the inbox lacks, and returns whether there were any. Use it for
   * IDs that are expected to exist: {@code inbox_record} is slow for duplicates, because its first
   * insert fails on them. If all IDs exist, this method writes no WAL, so it does not make the
   * commit wait until their rows are durable.
   */
  public boolean insertMissing(InboxSchema schema, String consumer, List<UUID> ids)
      throws SQLException {
    Array array = connection.createArrayOf("uuid", ids.toArray());
    return Queries.run(connection, schema.qualify(INSERT_MISSING), consumer, array) > 0;
  }

  @Override
  public boolean mayForget(InboxSchema schema) throws SQLException {
    String sql = schema.qualify("SELECT pg_catalog.has_table_privilege('inbox', 'DELETE')");
    return Queries.one(connection, sql, row -> row.getBoolean(1));
  }

  /**
   * Returns the database's current time minus the duration. The duration is subtracted as seconds
   * rather than days, because a day may have 23 hours in the session's time zone.
   */
  @Override
  public OffsetDateTime ago(InboxSchema schema, Duration time) throws SQLException {
    String sql = "SELECT clock_timestamp() - make_interval(secs => ?)";
    return Queries.one(
        connection, sql, row -> row.getObject(1, OffsetDateTime.class), time.toMillis() / 1000.0);
  }

  @Override
  public List<String> consumers(InboxSchema schema) throws SQLException {
    return Queries.query(connection, schema.qualify(CONSUMERS), row -> row.getString(1));
  }

  @Override
  public Pruned prune(InboxSchema schema, OffsetDateTime until, OffsetDateTime after, int limit)
      throws SQLException {
    String sql = schema.qualify("SELECT deleted, reached FROM inbox_prune_until(?, ?, ?)");
    Queries.RowMapper<Pruned> pruned =
        row -> new Pruned(row.getInt(1), row.getObject(2, OffsetDateTime.class));
    return Queries.one(connection, sql, pruned, until, after, limit);
  }

  @Override
  public long cleanUp(String table, Duration retention) throws SQLException {
    return PostgresExpiry.of(connection, table).cleanUp(retention);
  }
}
