package org.outboxconnect.client.consumer;

/** How much an {@link InboxConsumer} applies in one transaction. */
public enum TransactionPer {

  /** All records of a poll: the fastest. When one of them fails, they are handled one by one. */
  BATCH,

  /** One record: for handlers that hold locks which others wait for. */
  RECORD
}
