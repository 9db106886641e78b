package org.outboxconnect.client.internal.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;

/** The payload of an event, and how the outbox stores it. */
public sealed interface EventPayload {

  /** The name of the header that has the payload's media type. */
  String CONTENT_TYPE = "content-type";

  /** How the payload is stored. */
  PayloadFormat format();

  /** The text of column {@code payload}. */
  String column();

  /** The payload as it was given, null for a tombstone. The caller must not change it. */
  byte @Nullable [] bytes();

  /**
   * Creates a payload at the moment its event is built, when the event's topic and headers are
   * known.
   */
  @FunctionalInterface
  interface Source {
    /** Creates the payload for this topic, and may change the headers. */
    EventPayload create(String topic, Map<String, String> headers);
  }

  /**
   * A payload that is JSON text.
   *
   * @param type the class of the object that was serialized; null if the caller gave the text
   */
  record Json(String column, @Nullable Class<?> type) implements EventPayload, Source {
    @Override
    public PayloadFormat format() {
      return PayloadFormat.JSON;
    }

    @Override
    public byte[] bytes() {
      return column.getBytes(UTF_8);
    }

    @Override
    public EventPayload create(String topic, Map<String, String> headers) {
      return this;
    }

    /** Names the serialized type for an error message; empty if the caller gave the text. */
    public String origin() {
      return type == null
          ? ""
          : " (payload serialized from type [%s])".formatted(type.getTypeName());
    }
  }

  /**
   * A binary payload, whose bytes are published unchanged.
   *
   * @param topic the topic name that was passed to the serializer that produced the bytes; null if
   *     the caller gave the bytes directly
   */
  @SuppressWarnings(
      "ArrayRecordComponent") // An array component is safe here, because instances are never
  // compared or exposed to applications.
  record Binary(byte[] bytes, @Nullable String topic) implements EventPayload {
    @Override
    public PayloadFormat format() {
      return PayloadFormat.BYTES;
    }

    @Override
    public String column() {
      return PayloadFormat.encode(bytes);
    }
  }

  /** The absence of a payload. The event is published as a Kafka record whose value is null. */
  record Tombstone() implements EventPayload {
    @Override
    public PayloadFormat format() {
      return PayloadFormat.TOMBSTONE;
    }

    @Override
    public String column() {
      return "null";
    }

    @Override
    public byte @Nullable [] bytes() {
      return null;
    }
  }
}
