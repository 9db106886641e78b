package org.outboxconnect.test.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.test.CommittedEvent;

/**
 * Converts rows of the outbox table to {@link CommittedEvent} objects. It decodes a row's payload
 * and headers in the same way as a relay.
 */
public final class StoredEvents {
  private StoredEvents() {}

  /**
   * Decodes a stored row. The caller parses the row's JSON column {@code headers}, and passes its
   * entries as {@code members}.
   */
  public static CommittedEvent decode(OutboxWriter.Row row, Map<String, String> members) {
    Map<String, String> headers = new HashMap<>(members);
    PayloadFormat format = PayloadFormat.named(headers.remove(PayloadFormat.MARKER));
    // A replayed event has a row with a new ID, and so has a transient one whose ID was taken.
    String id = members.getOrDefault("__outbox.eventId", row.id());
    headers.keySet().removeIf(name -> name.startsWith("__outbox."));
    Envelope envelope = Envelopes.read(format, row.payload());
    Envelope.Original original = envelope == null ? null : envelope.original();
    if (original != null) {
      Envelopes.forEachHeader(
          original.headers(),
          (name, value) ->
              headers.compute(
                  name, (same, earlier) -> value == null ? null : new String(value, UTF_8)));
    }
    return new CommittedEvent(
        UUID.fromString(id),
        row.aggregateType(),
        row.aggregateId(),
        row.eventType(),
        wrap(
            envelope == null
                ? format.decode(row.payload())
                : envelope.format().decode(envelope.value())),
        headers,
        envelope == null ? null : envelope.topic(),
        original == null ? UTF_8.encode(row.aggregateId()) : wrap(original.keyBytes()));
  }

  private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }
}
