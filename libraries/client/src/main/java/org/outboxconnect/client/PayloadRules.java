package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventFault;
import org.outboxconnect.client.internal.event.EventPayload;
import org.outboxconnect.client.internal.event.TopicPattern;
import org.outboxconnect.client.internal.jsonb.JsonbText;

/**
 * Checks payloads, and decides which of them are published by reference. Such a payload is uploaded
 * to a {@link PayloadStore}, and the event carries only a reference to it.
 *
 * @param maxBytes the maximum size of a payload that is stored in the outbox itself
 * @param large the payload store with its limits, or null if the writer has no payload store
 * @param isJsonb whether the database reformats JSON, as PostgreSQL does
 * @param maxStoredBytes the database's own limit on the payload's stored text, in which a binary
 *     payload is Base64
 */
record PayloadRules(
    int maxBytes,
    TopicPattern topics,
    @Nullable LargePayloads large,
    boolean isJsonb,
    int maxStoredBytes) {

  /** Returns these rules for a database that stores the payload's text unchanged. */
  PayloadRules forText(int storeLimit) {
    return new PayloadRules(maxBytes, topics, large, false, storeLimit);
  }

  /** Checks the event's payload, and returns whether it must go to the payload store. */
  boolean check(OutboxEvent event) throws EventFault {
    if (event.payload() instanceof EventPayload.Json json) {
      try {
        long rendered =
            JsonbText.renderedBytes(json.column()); // This call also validates the JSON.
        return isJsonb
            ? check(event, rendered, " as jsonb text output")
            : check(event, Text.utf8Length(json.column()), "");
      } catch (EventFault fault) {
        throw new EventFault(fault.problem() + json.origin(), fault.hint());
      }
    }
    if (event.original() != null) {
      byte[] value = event.payload().bytes();
      return check(event, value == null ? 0 : value.length, "");
    } else if (event.payload() instanceof EventPayload.Binary binary) {
      checkBinary(event, binary);
      return check(event, binary.bytes().length, "");
    }
    return false;
  }

  private boolean check(OutboxEvent event, long valueBytes, String unit) throws EventFault {
    long bytes =
        event.topic().isEmpty()
            ? valueBytes
            : valueBytes + Text.utf8Length(EventColumns.stored(event, ""));
    long limit = Math.min(maxBytes, event.isJson() ? maxStoredBytes : maxStoredBytes / 4 * 3);
    if (event.original() != null) {
      // The event comes from OutboxProducer. Its payload is never uploaded, because consumers of
      // such records cannot read a reference.
      if (bytes > limit) {
        throw new EventFault(
            "the record has %d bytes with its key and headers, more than the limit of %d"
                .formatted(bytes, limit),
            "make the record smaller; see docs/guides/existing-service.md for the limits");
      }
    } else if (large != null && bytes > Math.min(large.thresholdBytes(), limit)) {
      large.checkSize(event.payload());
      return true;
    }
    if (bytes > limit) {
      throw new EventFault(
          "payload has %d bytes%s, more than the limit of %d".formatted(bytes, unit, limit),
          "make the payload smaller, or set payloadStore(…) on the consumers and then on"
              + " the writer to send a reference instead; see docs/guides/payloads.md");
    }
    return false;
  }

  private void checkBinary(OutboxEvent event, EventPayload.Binary binary) throws EventFault {
    if (event.headers().getOrDefault(EventPayload.CONTENT_TYPE, "").isBlank()) {
      throw new EventFault(
          "the content type is blank", "set a content type, for example application/octet-stream");
    }
    String topic = event.topic().orElseGet(() -> topics.topicOf(event.aggregateType()));
    if (binary.topic() != null && !binary.topic().equals(topic)) {
      throw new EventFault(
          "the payload was serialized for topic [%s], but goes to [%s]"
              .formatted(binary.topic(), topic),
          "start the event with event() of this writer, which knows its topic pattern");
    }
  }
}
