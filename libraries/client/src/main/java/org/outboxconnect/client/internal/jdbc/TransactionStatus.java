package org.outboxconnect.client.internal.jdbc;

/** What is known of a connection's transaction without asking the server. */
public enum TransactionStatus {
  /** A statement has failed; the server accepts nothing but the end of the transaction. */
  ABORTED,

  /** The transaction is open, or has not begun. */
  USABLE,

  /** The driver does not report the state. */
  UNKNOWN
}
