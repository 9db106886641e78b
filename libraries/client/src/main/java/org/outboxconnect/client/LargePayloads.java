package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.outboxconnect.client.internal.PayloadReference;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventFault;
import org.outboxconnect.client.internal.event.EventPayload;
import org.outboxconnect.contract.internal.Hex;

/**
 * Uploads a writer's large payloads to a {@link PayloadStore}, such as S3, so that the event
 * carries only a reference. {@code thresholdBytes} is the size above which a payload is uploaded,
 * and a payload above {@code maxBytes} is refused.
 */
record LargePayloads(PayloadStore store, int thresholdBytes, int maxBytes) {

  LargePayloads {
    requireNonNull(store, "store");
    if (thresholdBytes < 0 || maxBytes < 1) {
      throw new IllegalArgumentException(
          ("The payload store has threshold %d and limit %d, expected at least 0 and 1."
                  + " [Hint: leave both out for the defaults]")
              .formatted(thresholdBytes, maxBytes));
    }
  }

  void checkSize(EventPayload payload) throws EventFault {
    long bytes =
        payload instanceof EventPayload.Binary binary
            ? binary.bytes().length
            : Text.utf8Length(payload.column());
    if (bytes > maxBytes) {
      throw new EventFault(
          "payload has %d bytes, more than the payload store's limit of %d"
              .formatted(bytes, maxBytes),
          "raise the limit in payloadStore(…), first on the consumers and then on the writer");
    }
  }

  /**
   * Returns the event as it will be published, but with an empty payload. After the upload, the
   * caller replaces the empty payload with the reference to the uploaded payload.
   */
  static OutboxEvent placeholder(OutboxEvent event) {
    Map<String, String> headers = new LinkedHashMap<>(event.headers());
    headers.put(EventPayload.CONTENT_TYPE, PayloadReference.CONTENT_TYPE);
    return event.with(new EventPayload.Json("", null), headers);
  }

  /** Uploads the event's payload, and returns the JSON that refers to it. */
  String upload(OutboxEvent event, int index) {
    byte[] bytes = requireNonNull(event.payload().bytes());
    String sha256 = Hex.sha256(bytes);
    try {
      // The object's name includes the payload's hash, so an event that reuses an ID cannot
      // overwrite the payload of a published event.
      String location = requireNonNull(store.put(event.id() + "-" + sha256, bytes), "location");
      String contentType = event.headers().get(EventPayload.CONTENT_TYPE);
      return new PayloadReference(location, bytes.length, sha256, contentType).toJson();
    } catch (IOException | RuntimeException e) {
      throw new PayloadStoreException(event, index, e);
    }
  }
}
