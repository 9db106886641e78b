package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventPayload;
import org.outboxconnect.contract.internal.Utf8;

/**
 * Adapts a Kafka {@link Serializer}, such as that of a schema registry. It needs {@code
 * kafka-clients}, and is as thread-safe as the serializer.
 *
 * <p>Headers that the serializer adds become headers of the event. An outbox stores one string per
 * header name, so a header causes an {@link InvalidEventException} if its value is null or is not
 * UTF-8 text, or if the header is repeated with a different value.
 */
public final class KafkaPayloadSerializer<T> implements BinarySerializer<T> {

  private final Serializer<T> serializer;
  private final String contentType;

  private KafkaPayloadSerializer(Serializer<T> serializer, String contentType) {
    this.serializer = requireNonNull(serializer, "serializer");
    this.contentType = requireNonNull(contentType, "contentType");
  }

  /**
   * Adapts a serializer, which the caller configures and closes.
   *
   * @param contentType the value of the header {@code content-type}, unless the event or the
   *     serializer sets that header
   */
  public static <T> KafkaPayloadSerializer<T> of(Serializer<T> serializer, String contentType) {
    return new KafkaPayloadSerializer<>(serializer, contentType);
  }

  @Override
  public byte @Nullable [] serialize(String topic, Map<String, String> headers, T payload) {
    Headers recordHeaders = new ProducerRecord<>(topic, payload).headers();
    headers.forEach((name, value) -> recordHeaders.add(name, bytes(name, value, payload)));
    byte[] value = serializer.serialize(topic, recordHeaders, payload);
    headers.clear();
    for (Header header : recordHeaders) {
      String text = text(header, payload);
      String earlier = headers.put(header.key(), text);
      if (earlier != null && !earlier.equals(text)) {
        throw rejected(payload, header.key(), "twice, with different values");
      }
    }
    headers.putIfAbsent(EventPayload.CONTENT_TYPE, contentType);
    return value;
  }

  /**
   * Encodes a header value as UTF-8. It refuses an unpaired surrogate, which encoding would
   * silently replace.
   */
  private static byte[] bytes(String name, String value, Object payload) {
    byte[] bytes = value.getBytes(UTF_8);
    if (!new String(bytes, UTF_8).equals(value)) {
      throw rejected(payload, name, "with an unpaired surrogate");
    }
    return bytes;
  }

  private static String text(Header header, Object payload) {
    byte[] value = header.value();
    if (value == null) {
      throw rejected(payload, header.key(), "without a value");
    }
    String text = Utf8.decode(value);
    if (text == null || text.indexOf('\0') >= 0) {
      throw rejected(payload, header.key(), "with a binary value");
    }
    return text;
  }

  private static InvalidEventException rejected(Object payload, String header, String problem) {
    return Payloads.refused(
        payload,
        "has header [%s] %s".formatted(Text.printable(header, 80), problem),
        "an outbox stores one UTF-8 text per header name; configure the serializer to put its schema ID into the payload",
        null);
  }
}
