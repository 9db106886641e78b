package org.outboxconnect.client;

import java.io.IOException;
import java.io.InputStream;

/**
 * Keeps payloads that are too large for a Kafka record. The writer publishes the location, size and
 * SHA-256 of such a payload, and the consumer fetches and verifies it. The module {@code
 * outbox-s3-store} implements this for S3.
 *
 * <p>An implementation must be thread-safe. The messages of its exceptions are logged, so they must
 * not contain payloads or secrets. Outbox Connect never deletes a stored payload, so configure the
 * storage service to expire payloads by age.
 */
public interface PayloadStore {

  /**
   * Stores a payload durably, and returns its location. If the writer passes the same name twice,
   * it also passes the same payload.
   *
   * @param name the name under which to store the payload. It has at most 128 characters, all from
   *     {@code a-z 0-9 -}
   * @param payload the bytes to store, which the implementation must not change
   * @throws IOException if the payload has not been stored, or if it is uncertain whether it has
   *     been stored. The writer then fails to append the event
   */
  String put(String name, byte[] payload) throws IOException;

  /**
   * Opens a stored payload. The caller closes the stream, possibly without having read all of it.
   *
   * @param location the location that a consumed record names. Do not trust it: reject any location
   *     that {@link #put} could not have returned
   * @throws UnreadablePayloadException if the location is rejected or the object does not exist;
   *     the record is dead-lettered
   * @throws IOException if the store is unavailable; the consumer retries indefinitely
   */
  InputStream open(String location) throws IOException;
}
