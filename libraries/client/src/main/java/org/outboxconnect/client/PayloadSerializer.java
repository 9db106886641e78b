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
   * @param payload never null
   * @throws Exception if the object cannot be serialized. The exception's message may contain
   *     payload data, so the resulting {@link InvalidEventException} names only the exception's
   *     type
   */
  String toJson(Object payload) throws Exception;
}
