package org.outboxconnect.operations.internal.replay;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.storeadmin.internal.Replays.Row;

/** Derives from a stored event what the relay puts into its record. */
final class RowRecords {

  private RowRecords() {}

  /** Returns the event's explicit topic, or else the topic of its aggregate type. */
  static String topicOf(Row row, Routing names) {
    PayloadFormat format = PayloadFormat.named(member(row.headers(), PayloadFormat.MARKER));
    String explicit = Envelope.isIn(format, row.payload()) ? member(row.payload(), "topic") : null;
    return explicit == null ? names.topicOf(row.aggregateType()) : explicit;
  }

  /** Returns the value of the header {@code eventId}, in lower case. */
  static String eventIdOf(Row row) {
    String own = member(row.headers(), Envelope.OWN_EVENT_ID);
    return (own == null ? row.id() : own).toLowerCase(Locale.ROOT);
  }

  private static @Nullable String member(@Nullable String json, String name) {
    try {
      return json == null || !json.contains(name)
          ? null
          : Json.MAPPER.readTree(json).path(name).textValue();
    } catch (JsonProcessingException invalid) {
      return null; // The relay parks such an event.
    }
  }
}
