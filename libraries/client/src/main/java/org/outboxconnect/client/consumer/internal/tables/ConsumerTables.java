package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.StandardBackend;

/**
 * Gives a consumer, or a redrive of its dead letters, access to the consumer's rows in the tables
 * {@code inbox_progress}, {@code inbox_attempt} and {@code inbox_parked}. This class is the only
 * way to reach those rows. Callers supply the transaction.
 */
public final class ConsumerTables {

  private final ConsumerRows rows;

  /**
   * The accessors for the tables. All of them run their statements in the open transaction of
   * {@code connection}.
   */
  public record Tables(
      Connection connection,
      ProgressTable progress,
      AttemptTable attempts,
      ParkedTable parked,
      RetryRequests retries) {}

  /**
   * Creates an instance when a consumer or redrive starts. Nothing is created in the database.
   *
   * <p>The instance gets a random number, which the consumer stores in its rows of {@code
   * inbox_progress}. The consumer uses that number to recognize the rows that it has written since
   * this start.
   */
  public ConsumerTables(String consumer, InboxSchema schema, KeyPolicy policy) {
    rows = new ConsumerRows(consumer, schema, policy, UUID.randomUUID().getMostSignificantBits());
  }

  /** Returns accessors that use this connection, and the SQL dialect of its database. */
  public Tables on(Connection connection) throws SQLException {
    if (Backend.of(connection) instanceof StandardBackend standard) {
      return new Tables(
          connection,
          new StandardProgressTable(standard.sql(), rows),
          new StandardAttemptTable(standard.sql(), rows, false),
          new StandardParkedTable(standard.sql(), rows),
          new StandardRetryRequests(standard.sql(), rows));
    }
    PostgresSql sql = new PostgresSql(connection, rows.schema());
    return new Tables(
        connection,
        new PostgresProgressTable(sql, rows),
        new PostgresAttemptTable(sql, rows, false),
        new PostgresParkedTable(sql, rows),
        new PostgresRetryRequests(sql, rows));
  }
}
