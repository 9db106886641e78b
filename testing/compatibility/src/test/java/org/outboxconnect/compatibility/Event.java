package org.outboxconnect.compatibility;

import java.util.UUID;

/** An event to write. Public because {@link ReleasedClassLoader} is another runtime package. */
public record Event(
    UUID id, String table, String mode, String aggregateType, String aggregateId, String payload) {

  /** Has what a changed encoding would alter: member order, number format, escapes, non-ASCII. */
  static final String PAYLOAD =
      "{\"total\":1.10,\"a\":[null,1e2],\"note\":\"Grüße \\\"€\\\"\\n😀\"}";

  /** Of the records that OutboxProducer sends. */
  public static final long TIMESTAMP = System.currentTimeMillis() - 60_000;

  /** The relays that are configured with this limit park or quarantine an oversized event. */
  static final int PAYLOAD_LIMIT = 20_000;

  Event oversized() {
    return withPayload("{\"text\":\"" + "x".repeat(PAYLOAD_LIMIT) + "\"}");
  }

  Event withPayload(String json) {
    return new Event(id, table, mode, aggregateType, aggregateId, json);
  }

  Event withMode(String other) {
    return new Event(id, table, other, aggregateType, aggregateId, payload);
  }

  String topic() {
    return aggregateType + ".events";
  }

  @Override
  public String toString() {
    return "%s (%s, %s)".formatted(id, table, aggregateId);
  }
}
