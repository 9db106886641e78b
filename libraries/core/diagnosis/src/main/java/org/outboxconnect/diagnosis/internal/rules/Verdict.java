package org.outboxconnect.diagnosis.internal.rules;

import java.util.Locale;

/**
 * The monitor's diagnosis of a slot. Two problems have different verdicts if an operator has to
 * take different actions for them. Here, the consumer is the connector or standby that reads the
 * slot.
 */
public enum Verdict {
  /** Events flow. */
  HEALTHY,
  /** The consumer has confirmed all WAL, and the slot is not advancing. No action is needed. */
  IDLE,
  /** The consumer is behind, but its lag is shrinking. */
  CATCHING_UP,
  /** The consumer confirms more slowly than WAL is written. */
  LAGGING,
  /** One large transaction is being decoded; nothing else can be confirmed meanwhile. */
  GIANT_TRANSACTION,
  /** An open write transaction prevents the slot from releasing WAL. */
  TRANSACTION_PINNED,
  /**
   * The slot retains WAL although no event is waiting. That WAL comes from writes to tables other
   * than the outbox. The consumer confirms a position only when it receives an event or a
   * heartbeat, and neither is arriving.
   */
  IDLE_PINNED,
  /** The consumer is connected but sends no status updates. */
  FROZEN_CONSUMER,
  /** The consumer receives all changes but confirms none, while events wait. */
  COMMIT_BLOCKED,
  /** No consumer is connected to the slot. */
  NO_CONSUMER,
  /** A task has failed in Kafka Connect. */
  TASK_FAILED,
  /** A slot does not exist, although the monitor's configuration names it or an outbox uses it. */
  SLOT_MISSING,
  /** The server has removed WAL that the slot needed. */
  SLOT_LOST,
  /**
   * The slot is ahead of the offset that Kafka Connect has stored, so events were or will be
   * skipped.
   */
  GAP,
  /** The publication doesn't publish the outbox. */
  PUBLICATION_WRONG,
  /**
   * The slot's old {@code xmin} or {@code catalog_xmin} prevents vacuum from removing dead row
   * versions.
   */
  HORIZON,
  /** The information needed for a verdict is unavailable. */
  UNKNOWN;

  /** The stable name in metrics and JSON. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
