package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * Identifies messages whose event ID is not unique, such as several messages that were derived from
 * one event and all carry its ID.
 */
@FunctionalInterface
public interface IdFunction {
  /**
   * Returns a string that identifies the message within its topic. Duplicates must get the same
   * string, and different messages must get different strings. This method may be called more than
   * once for a record. If it throws, the record is dead-lettered.
   *
   * @param message the message; if its payload is in a {@code PayloadStore}, it contains only the
   *     reference to that payload
   * @return the identifying string, or null to let the consumer's {@link IdentifyBy} setting
   *     identify the message
   */
  @Nullable String idOf(InboxMessage message);
}
