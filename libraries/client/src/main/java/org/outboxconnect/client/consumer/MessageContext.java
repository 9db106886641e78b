package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * Sets up the thread for a message before its transaction begins, for example with a tenant, an MDC
 * or a security context.
 *
 * <p>The context may select another database or schema. The inbox row is then written there,
 * together with the handler's changes. If the selected database does not exist or has no inbox,
 * that counts as a failure of the handler.
 *
 * <p>The consumer also writes rows that track its progress, attempts and dead letters. Those rows
 * do not move to the selected database. They stay in the database that the consumer uses when no
 * context is set, and are committed separately, after the handler's transaction.
 */
@FunctionalInterface
public interface MessageContext {

  /**
   * Sets the context. This is called for every message, even one that turns out to be a duplicate.
   * An exception counts as a failure of the handler.
   *
   * @param message the message. If the writer has put the payload in external storage such as S3,
   *     the consumer has not fetched the payload yet, and the message's value is only a reference
   *     to it
   * @return an object that the consumer closes after the transaction has ended, to remove the
   *     context; null if this message needs no context
   */
  @Nullable AutoCloseable open(InboxMessage message) throws Exception;
}
