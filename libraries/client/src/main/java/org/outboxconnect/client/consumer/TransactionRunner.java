package org.outboxconnect.client.consumer;

import java.sql.Connection;

/**
 * Lets a framework own the transactions of a consumer and of a redrive, so that what a handler
 * writes through that framework commits together with the inbox.
 *
 * <p>The consumer also runs its own bookkeeping through the runner. It retries after a database
 * outage or a conflict between transactions, such as a deadlock. It recognizes those by an {@link
 * java.sql.SQLException} among the causes of a failure. Any other failure to commit a handler's
 * transaction, such as a late JPA flush or a rollback-only mark, counts as a failure of the
 * handler, unless the inbox shows that the transaction has committed.
 */
public interface TransactionRunner {

  /**
   * Begins a new read-write transaction, calls the work once on this thread, and commits. If the
   * work throws anything, including a checked exception, rolls back and throws.
   *
   * @return the result of the work, only if the transaction has committed
   * @throws Exception if the transaction did not commit; the original failure may be wrapped
   */
  <T> T run(Work<T> work) throws Exception;

  /** The body of a transaction. */
  @FunctionalInterface
  interface Work<T> {

    /** Runs on the transaction's connection, which has auto-commit off. */
    T on(Connection connection) throws Exception;
  }
}
