package org.outboxconnect.client.consumer.internal.processing.transaction;

import javax.sql.DataSource;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.client.internal.Transactions;

/** The default {@link TransactionRunner}, which runs the work in a plain JDBC transaction. */
public record DataSourceRunner(DataSource dataSource) implements TransactionRunner {

  @Override
  public <T> T run(Work<T> work) throws Exception {
    return Transactions.once(dataSource, work::on);
  }
}
