package org.outboxconnect.connect.internal.cdc.store;

/** What a held event waits for. */
public enum HeldState {
  /** For an operator. */
  PARKED,
  /**
   * For an earlier event of its aggregate, for a parked event that holds its topic, or for the
   * relay.
   */
  QUEUED,
  TOPIC_DENIED,
  TOPIC_MISSING
}
