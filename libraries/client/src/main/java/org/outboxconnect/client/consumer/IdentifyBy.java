package org.outboxconnect.client.consumer;

/** What makes two records the same message for an {@link InboxConsumer}. */
public enum IdentifyBy {
  /** The event ID in the headers. A record without one is dead-lettered. */
  EVENT_ID,

  /**
   * The event ID in the headers. A record without one is identified by its topic, partition, offset
   * and timestamp. An existing consumer can switch to it.
   */
  EVENT_ID_OR_POSITION,

  /**
   * The header {@code eventId} within its topic, or else the position, as for Spring's {@code
   * Idempotent}. This setting does not recognize the events that were applied under another
   * setting.
   */
  TOPIC_EVENT_ID_OR_POSITION
}
