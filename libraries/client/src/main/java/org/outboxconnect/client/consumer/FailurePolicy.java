package org.outboxconnect.client.consumer;

import org.outboxconnect.client.consumer.internal.Failures;

/**
 * Decides what the consumer does after its handler has thrown an exception. The policy is not
 * consulted about outages of the database, of Kafka or of the payload store (external storage for
 * large payloads, such as S3). The consumer waits indefinitely for those outages to end.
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
   * Returns the default policy. It chooses {@link FailureAction#WAIT} after a failure to connect,
   * such as a refused connection, an unknown host or a connect timeout. It does the same if a
   * common HTTP client library reports status 429, 502, 503 or 504. For any other failure,
   * including a read timeout, it chooses {@link FailureAction#RETRY}.
   */
  static FailurePolicy standard() {
    return (message, failure) ->
        Failures.isUnavailable(failure) ? FailureAction.WAIT : FailureAction.RETRY;
  }
}
