package org.outboxconnect.client.consumer;

/** What makes two records the same message for an {@link InboxConsumer}. */
public enum IdentifyBy {
  /** The event ID in the headers. A record without one is dead-lettered. */
  EVENT_ID,

  /**
   * The event ID in the headers. A record without one is identified by its topic, partition, offset
   * and timestamp. An existing consumer can switch from {@link #EVENT_ID} to this setting, because
   * both identify a record that has an event ID in the same way.
   */
  EVENT_ID_OR_POSITION,

  /**
   * The topic together with the header {@code eventId}. A record without that header is identified
   * by its position in the topic. The Spring annotation {@code Idempotent} identifies records in
   * the same way. This setting does not recognize the events that were applied under another
   * setting.
   */
  TOPIC_EVENT_ID_OR_POSITION
}
