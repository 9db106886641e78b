package org.outboxconnect.client.consumer;

/** What makes two records the same message for an {@link InboxConsumer}. */
public enum IdentifyBy {
  /**
   * Identifies a record by the event ID in its headers. A record without an event ID is
   * dead-lettered.
   */
  EVENT_ID,

  /**
   * Identifies a record by the event ID in its headers, if there is one. A record without an event
   * ID is identified by its topic, partition, offset and timestamp. An existing consumer can switch
   * from {@link #EVENT_ID} to this setting, because both identify a record that has an event ID in
   * the same way.
   */
  EVENT_ID_OR_POSITION,

  /**
   * Identifies a record by its topic together with the header {@code eventId}. A record without
   * that header is identified by its topic, partition, offset and timestamp. The Spring annotation
   * {@code Idempotent} identifies records in the same way. If a consumer switches to this setting,
   * it does not recognize duplicates of the events that it applied under its previous setting.
   */
  TOPIC_EVENT_ID_OR_POSITION
}
