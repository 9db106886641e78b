package org.outboxconnect.client.consumer;

/** What an {@link InboxConsumer} does after its handler has failed. */
public enum FailureAction {
  /**
   * Counts the failure as one of the record's limited attempts, and pauses the record's partition
   * until the retry. After the last attempt, the record is dead-lettered.
   */
  RETRY,
  /**
   * Pauses the record's partition, and retries without counting an attempt. Choose this action when
   * a service that the handler depends on is down. Once the outage has lasted longer than {@link
   * InboxConsumer.Builder#maxWait}, this action behaves like {@link #RETRY}.
   */
  WAIT,
  /** A retry would not help, so the record is dead-lettered now. */
  DEAD_LETTER
}
