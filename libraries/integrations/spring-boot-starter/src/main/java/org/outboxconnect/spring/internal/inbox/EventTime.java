package org.outboxconnect.spring.internal.inbox;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.client.consumer.InboxMessage;

/** Finds out when an event was created. */
final class EventTime {

  private EventTime() {}

  /**
   * Reads the time from the header {@code createdAt}. If that header is missing or invalid, it uses
   * the timestamp in the event ID, provided that the ID is a version 7 UUID.
   */
  static Optional<Instant> of(InboxMessage message) {
    String header = message.headers().get("createdAt");
    if (header != null) {
      try {
        return Optional.of(Instant.parse(header));
      } catch (DateTimeParseException otherFormat) {
        // Fall back to the event ID, because another producer may use the same header name for a
        // value in another format.
      }
    }
    UUID id = message.id();
    return id.version() == 7
        ? Optional.of(Instant.ofEpochMilli(id.getMostSignificantBits() >>> 16))
        : Optional.empty();
  }
}
