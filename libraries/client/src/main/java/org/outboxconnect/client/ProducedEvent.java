package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.Utf8;

/** Converts a serialized Kafka record into an event, whose aggregate is its topic and key. */
final class ProducedEvent {
  private static final String EVENT_TYPE = "KafkaRecord";
  private static final int MAX_TEXT_KEY_BYTES = 255;
  private static final int MAX_HEX_KEY_BYTES = 32;

  private ProducedEvent() {}

  static OutboxEvent of(
      ProducerRecord<?, ?> record,
      byte @Nullable [] key,
      byte @Nullable [] value,
      long timestamp,
      CurrentTransaction transaction)
      throws SQLException {
    String type = Envelope.TYPE_PREFIX + record.topic();
    String encodedKey = key == null ? null : Base64.getEncoder().encodeToString(key);
    return OutboxEvent.builder()
        .topic(record.topic())
        .aggregateType(type.substring(0, Math.min(type.length(), Limits.AGGREGATE_TYPE_LENGTH)))
        .aggregateId(key == null ? "no-key:" + transaction.id() : aggregateId(key))
        .eventType(EVENT_TYPE)
        .original(
            new Envelope.Original(
                record.partition(), timestamp, encodedKey, toJson(record.headers())),
            value)
        .build();
  }

  /** Two keys with the same result would only share their order. */
  private static String aggregateId(byte[] key) {
    String text = key.length > MAX_TEXT_KEY_BYTES ? null : Utf8.decode(key);
    if (text != null && !text.isBlank() && text.chars().noneMatch(Character::isISOControl)) {
      return text;
    }
    return key.length > MAX_HEX_KEY_BYTES
        ? "sha256:" + Hex.sha256(key)
        : "0x" + HexFormat.of().formatHex(key);
  }

  /**
   * Omits the identity of a record that is forwarded, or consumers would skip it as a duplicate.
   */
  private static String toJson(Headers headers) {
    Header formerId = headers.lastHeader(HeaderNames.EVENT_ID);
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
