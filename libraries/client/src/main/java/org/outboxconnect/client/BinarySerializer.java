package org.outboxconnect.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns an object into the exact bytes of a record's value. {@link KafkaPayloadSerializer} adapts
 * any Kafka serializer. It is called on the thread that builds the event.
 */
@FunctionalInterface
public interface BinarySerializer<T> {

  /**
   * Returns the record's value. Null is an error, not a tombstone.
   *
   * @param topic the topic that the relay will send the event to
   * @param headers the event's headers, which it may change. Without a {@code content-type}, the
   *     event gets {@code application/octet-stream}
   * @throws Exception if it fails. {@link InvalidEventException} names only its type, because its
   *     message may quote the payload
   */
  byte @Nullable [] serialize(String topic, Map<String, String> headers, T payload)
      throws Exception;
}
