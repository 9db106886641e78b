package org.outboxconnect.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns an object into the exact bytes of a record's value. {@link KafkaPayloadSerializer} adapts
 * any Kafka serializer. A serializer is called on the thread that builds the event.
 */
@FunctionalInterface
public interface BinarySerializer<T> {

  /**
   * Returns the record's value. Returning null is an error, and does not produce a tombstone.
   *
   * @param topic the topic that the relay will send the event to
   * @param headers the event's headers, which the serializer may change. If they contain no {@code
   *     content-type} afterwards, that header is set to {@code application/octet-stream}
   * @throws Exception if serialization fails. The caller then gets an {@link InvalidEventException}
   *     that names only the type of this exception, because the exception's message may quote the
   *     payload
   */
  byte @Nullable [] serialize(String topic, Map<String, String> headers, T payload)
      throws Exception;
}
