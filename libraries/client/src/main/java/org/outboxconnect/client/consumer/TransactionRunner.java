package org.outboxconnect.client.consumer;

import java.sql.Connection;

/**
 * Lets a framework, such as Spring, begin and commit the transactions of a consumer and of a
 * redrive. The changes that a handler writes through that framework then commit together with the
 * inbox row.
 *
 * <p>The consumer also uses the runner to update its own tables, which track progress, attempts and
 * dead letters. The consumer retries after a database outage or a conflict between transactions,
 * such as a deadlock. It recognizes these two cases by an {@link java.sql.SQLException} among the
 * causes of a failure. Any other failure to commit a handler's transaction, such as a failed JPA
 * flush during the commit or a transaction that was marked rollback-only, counts as a failure of
 * the handler. It does not count if the inbox shows that the transaction has committed after all.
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
