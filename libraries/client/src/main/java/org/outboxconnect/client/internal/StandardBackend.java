package org.outboxconnect.client.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.internal.Expiry;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * The {@link Backend} for the SQL databases other than PostgreSQL, such as MySQL. Each of them has
 * an {@link SqlDialect}.
 */
public record StandardBackend(Sql sql) implements Backend {

  /** Returns the connection's {@link Sql}, for code that runs only on such a database. */
  public static Sql sql(Connection connection) throws SQLException {
    return ((StandardBackend) Backend.of(connection)).sql();
  }

  @Override
  public boolean abortsTransactions() {
    return false;
  }

  @Override
  public SqlDialect.TransactionMark markTransaction() throws SQLException {
    return sql.dialect().markTransaction(sql.connection());
  }

  /** Does nothing, because these databases cannot set the durability of one transaction. */
  @Override
  public void requireDurableCommit() {}

  @Override
  public Optional<InboxDefect> findDefect(InboxSchema schema) {
    return Optional.empty();
  }

  @Override
  public void forget(InboxSchema schema, String consumer, UUID message) throws SQLException {
    sql.update(
        "DELETE FROM " + schema.table() + " WHERE consumer = ? AND message_id = ?",
        consumer,
        message);
  }

  /** Always true, because the inbox needs that privilege on these databases anyway. */
  @Override
  public boolean mayForget(InboxSchema schema) {
    return true;
  }

  @Override
  public OffsetDateTime ago(InboxSchema schema, Duration time) throws SQLException {
    return Sql.instant(sql.now(schema.table())).minus(time).atOffset(ZoneOffset.UTC);
  }

  @Override
  public List<String> consumers(InboxSchema schema) throws SQLException {
    return sql.query("SELECT DISTINCT consumer FROM " + schema.table(), row -> row.getString(1));
  }

  @Override
  public Pruned prune(InboxSchema schema, OffsetDateTime until, OffsetDateTime after, int limit)
      throws SQLException {
    return new Pruned(Expiry.prune(sql, schema.table(), until.toInstant(), limit), after);
  }

  @Override
  public long cleanUp(String table, Duration retention) throws SQLException {
    return Expiry.cleanUp(sql, Table.outbox(table), retention);
  }
}
