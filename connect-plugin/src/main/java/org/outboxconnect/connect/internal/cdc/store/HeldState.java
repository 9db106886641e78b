package org.outboxconnect.connect.internal.cdc.store;

/** What a held event waits for. */
public enum HeldState {
  /** The event waits for an operator. */
  PARKED,
  /**
   * The event waits for an earlier event of its aggregate, for a parked event that blocks its whole
   * topic, or merely for the relay to send it.
   */
  QUEUED,
  TOPIC_DENIED,
  TOPIC_MISSING
}
