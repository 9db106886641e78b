package org.outboxconnect.monitor.watch;

/** How events leave an outbox, which determines how waiting events are detected. */
public enum OutboxMode {
  /** Rows are inserted and deleted in one transaction, so the table is always empty. */
  TRANSIENT,
  /** Rows stay in the table, and a slot relays them. */
  RETAINED,
  /** Events are WAL messages; there are no rows. */
  WAL_MESSAGE,
  /** Rows stay in the table, and a polling relay marks them as published. There is no slot. */
  POLLING,
  /** A slot relays the events, in any write mode. Discovered outboxes have this mode. */
  CDC,
  /**
   * The one-table setup: Debezium's connector reads a table without the outbox schema. No row is
   * ever marked as published, so rows do not show whether events are waiting.
   */
  ONE_TABLE
}
