package org.outboxconnect.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * A record that has just been dead-lettered.
 *
 * @param message the decoded record; null if the record has no valid ID or key
 * @param failure the handler's last exception; null if the handler has not thrown one for this
 *     record in this process. The exception's message may quote the payload
 */
public record DeadLetterNotice(
    String consumer,
    RecordPosition position,
    @Nullable InboxMessage message,
    DeadLetterReason reason,
    int attempts,
    @Nullable Throwable failure) {

  /** Returns the consumer, position and reason, but none of the record's content. */
  @Override
  public String toString() {
    return "DeadLetterNotice[consumer=%s, position=%s, reason=%s]"
        .formatted(consumer, position, reason);
  }
}
