package org.outboxconnect.diagnosis.internal.watch;

/** How events leave an outbox, which determines how waiting events are detected. */
public enum OutboxMode {
  /** A slot relays the rows, which are deleted once Kafka has them. */
  TRANSIENT,
  /** Rows stay in the table, and a slot relays them. */
  RETAINED,
  /** Rows stay in the table, and a polling relay marks them as published. There is no slot. */
  POLLING,
  /**
   * A slot relays the events, in any write mode. The monitor uses this mode for a CDC outbox that
   * it has discovered in the database, as opposed to an outbox that is listed in its configuration.
   */
  CDC,
  /**
   * The one-table setup: a connector reads a plain outbox table, and the other tables and functions
   * of the full installation do not exist. No row is ever marked as published, so only the rows
   * that the writer has marked as having stayed are known to be waiting.
   */
  ONE_TABLE
}
