package org.outboxconnect.client.consumer;

import org.outboxconnect.client.consumer.internal.Failures;

/**
 * Decides what a handler's exception means. It is not asked about outages of the database, Kafka or
 * the payload store, for which the consumer waits indefinitely.
 */
@FunctionalInterface
public interface FailurePolicy {

  /**
   * Returns the action for a failure. If this method throws, the action is {@link
   * FailureAction#RETRY}.
   *
   * @param failure what the handler threw; look at its causes too
   */
  FailureAction decide(InboxMessage message, Throwable failure);

  /**
   * The default: waits after a failure to connect, such as a refused connection, an unknown host or
   * a connect timeout, and after HTTP status 429, 502, 503 or 504 from a common client. Anything
   * else is retried, including a read timeout.
   */
  static FailurePolicy standard() {
    return (message, failure) ->
        Failures.isUnavailable(failure) ? FailureAction.WAIT : FailureAction.RETRY;
  }
}
