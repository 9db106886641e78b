package org.outboxconnect.client.consumer;

/** What an {@link InboxConsumer} does after its handler has failed. */
public enum FailureAction {
  /**
   * Counts an attempt, and pauses the partition until the retry. After the last attempt, the record
   * is dead-lettered.
   */
  RETRY,
  /**
   * A service that the handler depends on is down. Pauses the record's partition and retries
   * without counting an attempt. Once the outage has outlasted the consumer's {@code maxWait}, this
   * acts like {@link #RETRY}.
   */
  WAIT,
  /** A retry would not help, so the record is dead-lettered now. */
  DEAD_LETTER
}
