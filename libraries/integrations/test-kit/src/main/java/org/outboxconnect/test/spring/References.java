package org.outboxconnect.test.spring;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.internal.PayloadReference;
import org.outboxconnect.test.CommittedEvent;

/**
 * Fetches the payloads that the writer has put in a {@link PayloadStore}. The event itself holds
 * only a reference to such a payload.
 */
final class References {

  private static final String CONTENT_TYPE = "content-type";

  private References() {}

  /**
   * Returns the event as a listener receives it, with the original payload and content type in
   * place of the reference.
   */
  static CommittedEvent resolve(CommittedEvent event, PayloadStore store) {
    if (!PayloadReference.CONTENT_TYPE.equals(event.headers().get(CONTENT_TYPE))) {
      return event;
    }
    PayloadReference reference = PayloadReference.parse(event.payload()).orElseThrow();
    Map<String, String> headers = new HashMap<>(event.headers());
    headers.compute(CONTENT_TYPE, (name, replaced) -> reference.contentType());
    try (InputStream payload = store.open(reference.location())) {
      return new CommittedEvent(
          event.id(),
          event.aggregateType(),
          event.aggregateId(),
          event.eventType(),
          ByteBuffer.wrap(payload.readAllBytes()),
          headers,
          event.topic(),
          event.key());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot fetch the payload of event [%s]".formatted(event.id()), e);
    }
  }
}
