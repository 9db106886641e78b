package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.SQLException;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;

/** The only way to the rows of one consumer or redrive. Callers supply the transaction. */
public final class ConsumerTables {

  private final Tables postgres;
  private final Tables standard;

  /** The tables in one kind of database. */
  public record Tables(
      ProgressTable progress, AttemptTable attempts, ParkedTable parked, RetryRequests retries) {}

  /** Creates the tables for one run. */
  public ConsumerTables(String consumer, InboxSchema schema, KeyPolicy policy) {
    PostgresSql sql = new PostgresSql(schema);
    postgres =
        new Tables(
            new PostgresProgressTable(consumer, sql),
            new PostgresAttemptTable(consumer, sql),
            new PostgresParkedTable(consumer, sql, policy),
            new PostgresRetryRequests(consumer, sql));
    ConsumerRows rows = new ConsumerRows(consumer, schema);
    standard =
        new Tables(
            new StandardProgressTable(rows),
            new StandardAttemptTable(rows),
            new StandardParkedTable(rows, policy),
            new StandardRetryRequests(rows));
  }

  /** The tables for this connection's database. */
  public Tables on(Connection connection) throws SQLException {
    return Backend.of(connection).choose(postgres, standard);
  }
}
