package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * Identifies messages whose event ID is not unique, such as several that were derived from one
 * event.
 */
@FunctionalInterface
public interface IdFunction {
  /**
   * Returns the same text for duplicates, and different texts for all other messages of the topic.
   * It may be called more than once for a record. An exception dead-letters the record.
   *
   * @param message the message; if its payload is in a {@code PayloadStore}, it contains only the
   *     reference to that payload
   * @return null to identify the message as usual
   */
  @Nullable String idOf(InboxMessage message);
}
