package org.outboxconnect.client;

import java.io.IOException;
import java.io.InputStream;

/**
 * Keeps payloads that are too large for a Kafka record. The writer publishes the location, size and
 * SHA-256 of such a payload, and the consumer fetches and verifies it. The module {@code
 * outbox-s3-store} implements this for S3.
 *
 * <p>An implementation must be thread-safe. The messages of its exceptions are logged, so they must
 * not contain payloads or secrets. Nothing deletes objects: let the store expire them by age.
 */
public interface PayloadStore {

  /**
   * Stores a payload durably, and returns its location. The same name always has the same content.
   *
   * @param name at most 128 characters from {@code a-z 0-9 -}
   * @param payload must not be changed
   * @throws IOException if it may not have been stored; the append fails
   */
  String put(String name, byte[] payload) throws IOException;

  /**
   * Opens a stored payload. The caller closes the stream, possibly before its end.
   *
   * @param location comes from a record and is not trusted: reject whatever {@link #put} could not
   *     have returned
   * @throws UnreadablePayloadException if the location is rejected or the object does not exist;
   *     the record is dead-lettered
   * @throws IOException if the store is unavailable; the consumer retries indefinitely
   */
  InputStream open(String location) throws IOException;
}
