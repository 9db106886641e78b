package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.contract.internal.Utf8;

/**
 * A Kafka record in the form in which a handler receives it. Immutable. A record can contain a
 * reference to a payload that is stored elsewhere, for example in S3. The message then has the
 * stored payload and its content type instead of the reference.
 *
 * @param id the event's id, from the header {@code id}, or from the header {@code eventId} if
 *     {@code id} is missing. Without either header, the ID is derived from the record's position in
 *     Kafka
 * @param key the record's key, which for an event is the aggregate's ID. A key that is not text is
 *     represented as {@code 0x} followed by its bytes in hexadecimal; see {@link #keyBytes}
 * @param value the record's value as text, null for a tombstone; see also {@link #ofBytes}
 * @param headers the record's headers by name. If a name occurs more than once, the map has its
 *     last value. Headers without a value are left out, and bytes that are not valid UTF-8 become
 *     the Unicode replacement character
 */
public record InboxMessage(
    UUID id,
    RecordPosition position,
    @Nullable String key,
    @Nullable String value,
    Map<String, String> headers) {

  private static final String EVENT_TYPE = "eventType";

  /**
   * The name of a marker entry in the field {@code headers}. The entry shows that the message's
   * value is binary, which here means that it is not UTF-8. No real Kafka header can have this
   * name, because the name is not valid Unicode.
   *
   * <p>A binary value is stored in the string {@code value}, with one character per byte. The
   * accessors hide both this encoding and the marker entry. The bytes cannot have a component of
   * their own in this Java record, because a further component would break existing programs that
   * match {@code InboxMessage} with a record pattern.
   */
  private static final String BINARY = "\uD800binary";

  private static final String BINARY_KEY = "\uD800binary key";

  /**
   * Creates a message. An application needs this constructor only to test its handlers, because the
   * consumer creates the messages that it delivers.
   */
  public InboxMessage {
    requireNonNull(id, "id");
    requireNonNull(position, "position");
    headers = Map.copyOf(headers);
  }

  /** Creates a message whose value is any bytes, or null for a tombstone. */
  public static InboxMessage ofBytes(
      UUID id,
      RecordPosition position,
      @Nullable String key,
      byte @Nullable [] value,
      Map<String, String> headers) {
    String text = value == null ? null : Utf8.decode(value);
    if (value == null || text != null) {
      return new InboxMessage(id, position, key, text, headers);
    }
    Map<String, String> marked = new HashMap<>(headers);
    marked.put(BINARY, "");
    return new InboxMessage(id, position, key, new String(value, ISO_8859_1), marked);
  }

  /** Creates a message whose key and value are any bytes. */
  public static InboxMessage ofRecord(
      UUID id,
      RecordPosition position,
      byte @Nullable [] key,
      byte @Nullable [] value,
      Map<String, String> headers) {
    String text = key == null ? null : Utf8.decode(key);
    // A key that contains NUL is treated as binary, because PostgreSQL cannot store NUL in text.
    if (key == null || (text != null && text.indexOf('\0') < 0)) {
      return ofBytes(id, position, text, value, headers);
    }
    Map<String, String> marked = new HashMap<>(headers);
    marked.put(BINARY_KEY, "");
    return ofBytes(id, position, "0x" + HexFormat.of().formatHex(key), value, marked);
  }

  /** A copy of the key's exact bytes; null if the record has no key. */
  public byte @Nullable [] keyBytes() {
    if (key == null) {
      return null;
    }
    return headers.containsKey(BINARY_KEY)
        ? HexFormat.of().parseHex(key, 2, key.length())
        : key.getBytes(UTF_8);
  }

  /**
   * The value as text; null for a tombstone.
   *
   * @throws UnreadablePayloadException if the value is not UTF-8; use {@link #bytes} for such a
   *     value
   */
  @Override
  public @Nullable String value() {
    if (isBinary()) {
      throw new UnreadablePayloadException("the value is not valid UTF-8");
    }
    return value;
  }

  /**
   * Applies a Kafka deserializer to the topic, headers and value. The deserializer gets only the
   * headers whose values are valid UTF-8. As in Kafka's consumer, a tombstone results in null and
   * is not passed to the deserializer.
   */
  public <T> @Nullable T value(Deserializer<T> deserializer) {
    byte[] bytes = bytes();
    if (bytes == null) {
      return null;
    }
    Headers exact = new ProducerRecord<>(topic(), bytes).headers();
    headers()
        .forEach((name, text) -> {
          if (text.indexOf(Utf8.REPLACEMENT) < 0) {
            exact.add(name, text.getBytes(UTF_8));
          }
        });
    return deserializer.deserialize(topic(), exact, bytes);
  }

  /** A copy of the value's exact bytes; null for a tombstone. */
  public byte @Nullable [] bytes() {
    return value == null ? null : value.getBytes(isBinary() ? ISO_8859_1 : UTF_8);
  }

  /** Whether the record's value is null. */
  public boolean isTombstone() {
    return value == null;
  }

  /**
   * Whether {@link #value()} returns text. This can also be true for a value in a binary format, if
   * its bytes happen to be valid UTF-8.
   */
  public boolean isText() {
    return value != null && !isBinary();
  }

  private boolean isBinary() {
    return headers.containsKey(BINARY);
  }

  /** Returns the headers by name, in an unmodifiable map. */
  @Override
  public Map<String, String> headers() {
    if (!isBinary() && !headers.containsKey(BINARY_KEY)) {
      return headers;
    }
    Map<String, String> unmarked = new HashMap<>(headers);
    unmarked.remove(BINARY);
    unmarked.remove(BINARY_KEY);
    return Map.copyOf(unmarked);
  }

  /** Header {@code content-type}. A binary event always has it, a JSON event usually does not. */
  public @Nullable String contentType() {
    return headers.get("content-type");
  }

  /** The topic that the record was read from. */
  public String topic() {
    return position.topic();
  }

  /** The partition of the topic. */
  public int partition() {
    return position.partition();
  }

  /** The offset in the partition. */
  public long offset() {
    return position.offset();
  }

  /** Header {@code eventType}: what has happened, for example {@code OrderPlaced}. */
  public @Nullable String eventType() {
    return headers.get(EVENT_TYPE);
  }

  /** Returns the ID and the position, but none of the content. */
  @Override
  public String toString() {
    return "InboxMessage[id=%s, position=%s]".formatted(id, position);
  }
}
