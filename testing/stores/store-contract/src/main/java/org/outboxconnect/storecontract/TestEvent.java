package org.outboxconnect.storecontract;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;

/**
 * An event for a store to write.
 *
 * @param value the record's exact value; null for a tombstone
 * @param isJson whether the value is JSON text rather than a binary payload
 */
@SuppressWarnings("ArrayRecordComponent") // events are compared by their IDs
public record TestEvent(
    UUID id,
    String aggregateType,
    String aggregateId,
    byte @Nullable [] value,
    boolean isJson,
    Map<String, String> headers) {

  /** The event type of all of them. */
  public static final String EVENT_TYPE = "Happened";

  /** The content type of a binary payload. */
  public static final String CONTENT_TYPE = "application/octet-stream";

  /** For a store that writes with the client's events. */
  public OutboxEvent toOutboxEvent() {
    OutboxEvent.Builder builder =
        OutboxEvent.builder()
            .id(id)
            .aggregateType(aggregateType)
            .aggregateId(aggregateId)
            .eventType(EVENT_TYPE)
            .headers(headers);
    if (value == null) {
      builder.tombstone();
    } else if (isJson) {
      builder.payloadJson(new String(value, StandardCharsets.UTF_8));
    } else {
      builder.payloadBytes(value, CONTENT_TYPE);
    }
    return builder.build();
  }
}
