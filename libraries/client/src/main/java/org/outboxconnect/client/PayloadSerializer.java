package org.outboxconnect.client;

/**
 * Turns an object into the JSON text of a payload. With Jackson, pass {@code
 * MAPPER::writeValueAsString}. With Gson, pass {@code GSON::toJson}.
 *
 * <p>A serializer must be safe for use by all threads that create events with it.
 */
@FunctionalInterface
public interface PayloadSerializer {

  /**
   * Returns the payload as the text of exactly one JSON value.
   *
   * @param payload the object to serialize; never null
   * @throws Exception if the object cannot be serialized. The client then throws an {@link
   *     InvalidEventException}. That exception names the type of the serializer's exception, but
   *     omits its message, which may contain payload data.
   */
  String toJson(Object payload) throws Exception;
}
