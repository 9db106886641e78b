package org.outboxconnect.client.consumer;

/**
 * How many records an {@link InboxConsumer} applies in one transaction. Choosing a value is
 * optional. If you choose none, and the handler takes one record per call, each transaction covers
 * as many records as the handler applies in about 100 ms.
 */
public enum TransactionPer {

  /**
   * One transaction applies all records of a poll, however long that takes. If one of the records
   * fails, the records are handled again one by one.
   */
  BATCH,

  /**
   * One record per transaction. Use this if the handler takes locks that other transactions wait
   * for.
   */
  RECORD
}
