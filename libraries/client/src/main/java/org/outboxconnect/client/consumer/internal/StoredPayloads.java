package org.outboxconnect.client.consumer.internal;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.internal.PayloadReference;
import org.outboxconnect.contract.internal.Hex;

/**
 * Fetches payloads that the writer has put in a {@link PayloadStore}, such as S3. The record of
 * such an event contains only a reference, which this class replaces with the payload.
 *
 * @param maxBytes the maximum size of one payload. It also limits the total size of the payloads
 *     that one transaction fetches
 */
public record StoredPayloads(@Nullable PayloadStore store, int maxBytes) {

  /**
   * The instance for a consumer that has no payload store. Such a consumer dead-letters every
   * record that contains a reference.
   */
  public static final StoredPayloads NONE =
      new StoredPayloads(null, PayloadReference.DEFAULT_MAX_BYTES);

  private static final String CONTENT_TYPE = "content-type";

  /** Rejects a limit that is not positive. */
  public StoredPayloads {
    if (maxBytes < 1) {
      throw new IllegalArgumentException(
          "The payload store's limit is %d, expected at least 1. [Hint: leave it out for %d]"
              .formatted(maxBytes, PayloadReference.DEFAULT_MAX_BYTES));
    }
  }

  /**
   * Whether the stored payloads of these records total at most {@code maxBytes}, so that they may
   * be in memory at the same time.
   */
  public boolean fitTogether(List<Received> records) {
    long left = maxBytes;
    for (Received record : records) {
      if (left >= 0 && record instanceof Received.WithMessage readable) {
        String reference = referenceIn(readable.message());
        if (reference != null) {
          left -= PayloadReference.parse(reference).map(PayloadReference::size).orElse(0L);
        }
      }
    }
    return left >= 0;
  }

  /**
   * Returns the record with its reference replaced by the fetched payload. A record without a
   * reference is returned unchanged.
   *
   * @throws UnreadablePayloadException if the payload cannot be read and a retry would not help
   * @throws Outage if the payload store failed in any other way
   */
  public Received.WithMessage resolve(Received.WithMessage record) {
    InboxMessage message = record.message();
    String json = referenceIn(message);
    if (json == null) {
      return record;
    }
    PayloadReference reference =
        PayloadReference.parse(json)
            .orElseThrow(() -> new UnreadablePayloadException("the payload reference is invalid"));
    Map<String, String> headers = new HashMap<>(message.headers());
    headers.compute(CONTENT_TYPE, (name, replaced) -> reference.contentType());
    return new Received.WithMessage(
        record.raw(),
        InboxMessage.ofRecord(
            message.id(), message.position(), message.keyBytes(), fetch(reference), headers),
        record.entry(),
        record.original(),
        record.formerMessageId(),
        record.truncatedId());
  }

  private static @Nullable String referenceIn(InboxMessage message) {
    String text = message.isText() ? message.value() : null;
    return text != null && PayloadReference.isReference(message.contentType(), text) ? text : null;
  }

  private byte[] fetch(PayloadReference reference) {
    if (store == null) {
      throw new UnreadablePayloadException(
          "the payload is a reference, and the consumer has no payloadStore");
    }
    if (reference.size() > maxBytes) {
      throw new UnreadablePayloadException(
          "the stored payload has %d bytes, more than the consumer's limit of %d"
              .formatted(reference.size(), maxBytes));
    }
    byte[] payload = read(store, reference);
    if (!Hex.sha256(payload).equals(reference.sha256())) {
      throw new UnreadablePayloadException("the stored payload was altered: its SHA-256 differs");
    }
    return payload;
  }

  private static byte[] read(PayloadStore store, PayloadReference reference) {
    byte[] payload = new byte[(int) reference.size()];
    try (InputStream stream = store.open(reference.location())) {
      if (stream.readNBytes(payload, 0, payload.length) < payload.length || stream.read() >= 0) {
        throw new UnreadablePayloadException("the stored payload was altered: its size differs");
      }
      return payload;
    } catch (UnreadablePayloadException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw new Outage(e);
    }
  }

  /** Thrown when the payload store fails. This does not count as a failed attempt of any record. */
  public static final class Outage extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * The exception that the payload store threw. It is kept in this field instead of being set as
     * the exception's cause, so that an SQL error of the payload store is not mistaken for an error
     * of the inbox's database.
     */
    private final Exception failure;

    Outage(Exception failure) {
      super(failure.toString());
      this.failure = failure;
    }

    /** Returns the exception that the payload store threw. */
    public Exception failure() {
      return failure;
    }
  }
}
