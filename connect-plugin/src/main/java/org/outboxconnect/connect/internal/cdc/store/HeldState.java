package org.outboxconnect.connect.internal.cdc.store;

/**
 * Says what a held event waits for. Here, a held event is a row that the CDC relay has listed in
 * {@code outbox_held} instead of sending it, so the term includes parked events.
 */
public enum HeldState {
  /** The relay cannot send the event, which waits for an operator to retry or discard it. */
  PARKED,
  /**
   * The event waits for an earlier event of its aggregate, for a parked event that blocks its whole
   * topic, or merely for the relay to send it.
   */
  QUEUED,
  TOPIC_DENIED,
  TOPIC_MISSING
}
