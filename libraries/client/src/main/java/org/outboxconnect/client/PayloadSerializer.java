package org.outboxconnect.client;

/**
 * Turns an object into the JSON text of a payload. A Jackson mapper fits as it is: {@code
 * MAPPER::writeValueAsString}; so does Gson's {@code GSON::toJson}.
 *
 * <p>Must be safe for use by all threads that create events with it.
 */
@FunctionalInterface
public interface PayloadSerializer {

  /**
   * Returns the payload as the text of exactly one JSON value.
   *
   * @param payload never null
   * @throws Exception if the object can't be serialised. The exception's message may contain
   *     payload data, so the resulting {@link InvalidEventException} names only the exception's
   *     type
   */
  String toJson(Object payload) throws Exception;
}
