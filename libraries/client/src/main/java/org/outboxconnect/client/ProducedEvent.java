package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Base64;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.event.HeadersJson;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Converts a serialized Kafka record into an outbox event. The event's aggregate type is derived
 * from the record's topic, and its aggregate ID from the record's key.
 */
final class ProducedEvent {
  private static final String EVENT_TYPE = "KafkaRecord";

  private ProducedEvent() {}

  static OutboxEvent of(
      ProducerRecord<?, ?> record,
      byte @Nullable [] key,
      byte @Nullable [] value,
      long timestamp,
      CurrentTransaction transaction,
      @Nullable String keptId)
      throws SQLException {
    String encodedKey = key == null ? null : Base64.getEncoder().encodeToString(key);
    OutboxEvent.Builder event = OutboxEvent.builder();
    if (keptId != null) {
      event.header(Envelope.OWN_EVENT_ID, keptId);
    }
    if (record.timestamp() == null) {
      event.header(Envelope.SENT_AT, Long.toString(timestamp));
    }
    return event
        .topic(record.topic())
        .aggregateType(Envelope.aggregateTypeOf(record.topic()))
        .aggregateId(key == null ? "no-key:" + transaction.id() : Envelope.aggregateIdOf(key))
        .eventType(EVENT_TYPE)
        .original(
            new Envelope.Original(
                record.partition(),
                timestamp,
                encodedKey,
                toJson(record.headers(), keptId != null)),
            value)
        .build();
  }

  /**
   * Returns the headers as a JSON array. The array omits the headers that hold an event ID, and
   * those that identify a replay. A replay publishes past events again at an operator's request.
   *
   * <p>Suppose that an application consumes record A, and copies its headers to a new record B. If
   * B kept the headers that identify A, consumers would skip B as a duplicate of A.
   */
  private static String toJson(Headers headers, boolean keepsId) {
    Header formerId = keepsId ? null : headers.lastHeader(HeaderNames.EVENT_ID);
    StringBuilder json = new StringBuilder("[");
    for (Header header : headers) {
      String name = header.key();
      byte[] value = header.value();
      if (HeaderNames.identifiesDelivery(name)
          || (formerId != null
              && name.equals(HeaderNames.ID)
              && Arrays.equals(value, formerId.value()))) {
        continue;
      } else if (name.indexOf('\0') >= 0) {
        throw new InvalidEventException(
            "Cannot store a record with NUL in a header's name. [Hint: rename the header]", null);
      }
      json.append(json.length() == 1 ? "[" : ", [");
      HeadersJson.appendString(json, new String(name.getBytes(UTF_8), UTF_8));
      json.append(", ")
          .append(value == null ? "null" : '"' + Base64.getEncoder().encodeToString(value) + '"')
          .append(']');
    }
    return json.append(']').toString();
  }
}
