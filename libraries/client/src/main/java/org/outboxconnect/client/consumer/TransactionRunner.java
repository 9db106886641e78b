package org.outboxconnect.client.consumer;

import java.sql.Connection;

/**
 * Lets a framework, such as Spring, begin and commit the transactions of a consumer and of a
 * redrive. The changes that a handler writes through that framework then commit together with the
 * inbox row.
 *
 * <p>The consumer also uses the runner to update its own tables, which track progress, attempts and
 * dead letters.
 *
 * <p>If a transaction fails, the consumer looks for an {@link java.sql.SQLException} among the
 * causes of the failure. If that exception shows a database outage or a conflict between
 * transactions, such as a deadlock, the consumer retries.
 *
 * <p>If a handler's transaction fails to commit for any other reason, the consumer treats that as a
 * failure of the handler. Examples are a failed JPA flush during the commit, and a transaction that
 * was marked rollback-only. However, the handler does not count as failed if the inbox shows that
 * the transaction has committed despite the error.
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
