package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.StandardBackend;

/**
 * Gives access to the rows of one consumer or redrive, and is the only way to reach them. Callers
 * supply the transaction.
 */
public final class ConsumerTables {

  private final ConsumerRows rows;

  /** The tables in the transaction of one connection. */
  public record Tables(
      Connection connection,
      ProgressTable progress,
      AttemptTable attempts,
      ParkedTable parked,
      RetryRequests retries) {}

  /**
   * Creates the accessor for one run of a consumer or redrive, with a random number that identifies
   * the run. It creates nothing in the database.
   */
  public ConsumerTables(String consumer, InboxSchema schema, KeyPolicy policy) {
    rows = new ConsumerRows(consumer, schema, policy, UUID.randomUUID().getMostSignificantBits());
  }

  /** The tables for this connection's database. */
  public Tables on(Connection connection) throws SQLException {
    if (Backend.of(connection) instanceof StandardBackend standard) {
      return new Tables(
          connection,
          new StandardProgressTable(standard.sql(), rows),
          new StandardAttemptTable(standard.sql(), rows),
          new StandardParkedTable(standard.sql(), rows),
          new StandardRetryRequests(standard.sql(), rows));
    }
    PostgresSql sql = new PostgresSql(connection, rows.schema());
    return new Tables(
        connection,
        new PostgresProgressTable(sql, rows),
        new PostgresAttemptTable(sql, rows),
        new PostgresParkedTable(sql, rows),
        new PostgresRetryRequests(sql, rows));
  }
}
