package org.outboxconnect.contract.internal;

import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object that wraps an event's explicit topic and the value of its Kafka record. An
 * <i>explicit topic</i> is a topic that the event names itself. For an event with an explicit
 * topic, the outbox's column {@code payload} holds this envelope.
 *
 * <p>A row states the format of its payload in the column {@code headers}. A row with an envelope
 * always states {@link PayloadFormat#BYTES}, although a payload of that format is normally a JSON
 * string and not an object. This mismatch is deliberate. It makes a relay that does not read
 * envelopes reject the row. Otherwise, that relay would wrongly publish the event to the topic of
 * its aggregate type.
 *
 * @param topic the explicit topic, which must be a legal Kafka topic name
 * @param format the format of {@code value}
 * @param value the record's value, in the same text form that the column {@code payload} would hold
 *     if there were no envelope
 * @param original the record's partition, timestamp, key and headers; null unless an application
 *     has sent the record to the outbox through a Kafka producer
 */
public record Envelope(
    String topic, PayloadFormat format, String value, @Nullable Original original) {
  /**
   * The prefix of a generated aggregate type. If an application sends a record to the outbox
   * through a Kafka producer, the event's aggregate type is this prefix, followed by the record's
   * topic.
   */
  public static final String TYPE_PREFIX = "__topic.";

  /**
   * The name of a member of the JSON column {@code headers}. The member passes the explicit topic
   * to the SQL write functions in PostgreSQL. The functions check that the relay allows this topic,
   * and then remove the member.
   */
  public static final String TOPIC_MEMBER = "__connect.outbox.topic";

  /**
   * The name of the internal Connect header that carries {@link Original#headers} to {@code
   * OutboxConverter}, which restores those headers on the Kafka record.
   */
  public static final String HEADERS_NOTE = "__connect.outbox.headers";

  /**
   * The name of a member of the JSON column {@code headers}. The member is present if the
   * application gave the record no timestamp. {@link Original#timestamp} is then just the time at
   * which the application sent the record, and this member holds the same time. If the two times
   * are equal and the record is delivered late, the relay may replace the record's timestamp.
   *
   * <p>An operator can correct the timestamp in the envelope, with {@code outboxctl parked retry
   * --set}. The timestamp then differs from this member, so the relay does not replace the
   * timestamp.
   */
  public static final String SENT_AT = "__outbox.sentAt";

  /**
   * The name of a member of the JSON column {@code headers}. If the application has set the header
   * {@code eventId} on its record, this member preserves that header's value. The relay publishes
   * this value as the {@code eventId}, instead of the ID of the outbox row.
   */
  public static final String OWN_EVENT_ID = "__outbox.ownEventId";

  private static final int MAX_TEXT_KEY_BYTES = 255;
  private static final int MAX_HEX_KEY_BYTES = 32;

  /**
   * The partition, timestamp, key and headers of a record that an application has sent to the
   * outbox through a Kafka producer.
   *
   * @param key the record's key in Base64
   * @param headers a JSON array of pairs, each with a name and a Base64 value or null
   */
  public record Original(
      @Nullable Integer partition, long timestamp, @Nullable String key, String headers) {
    /** The record's key. */
    public byte @Nullable [] keyBytes() {
      return key == null ? null : Base64.getDecoder().decode(key);
    }

    /** Returns a fixed word, so that no content reaches a log. */
    @Override
    public String toString() {
      return "record";
    }
  }

  /**
   * Returns the aggregate type for a record that an application sends to this topic through a Kafka
   * producer.
   */
  public static String aggregateTypeOf(String topic) {
    String type = TYPE_PREFIX + topic;
    return type.substring(0, Math.min(type.length(), Limits.AGGREGATE_TYPE_LENGTH));
  }

  /**
   * Derives the aggregate ID from a record's key. If two keys gave the same ID, the only effect
   * would be that their records are ordered as one aggregate.
   */
  public static String aggregateIdOf(byte[] key) {
    String text = key.length > MAX_TEXT_KEY_BYTES ? null : Utf8.decode(key);
    if (text != null && !text.isBlank() && text.chars().noneMatch(Character::isISOControl)) {
      return text;
    }
    return key.length > MAX_HEX_KEY_BYTES
        ? "sha256:" + Hex.sha256(key)
        : "0x" + HexFormat.of().formatHex(key);
  }

  /**
   * Whether the text of the column {@code payload} is meant to be an envelope, given the format
   * that the row states in its column {@code headers}. The envelope may still be malformed.
   */
  public static boolean isIn(PayloadFormat marked, @Nullable String column) {
    return marked == PayloadFormat.BYTES && column != null && column.startsWith("{");
  }

  /**
   * Returns the envelope as text for the column {@code payload}. The text has the spaces that
   * PostgreSQL adds when it prints a jsonb value.
   */
  public String toJson() {
    StringBuilder json = new StringBuilder(value.length() + 256);
    json.append("{\"topic\": \"").append(topic).append('"');
    if (original != null) {
      json.append(", \"partition\": ").append(original.partition());
      json.append(", \"timestamp\": ").append(original.timestamp());
      json.append(", \"key\": ").append(original.key() == null ? null : '"' + original.key() + '"');
      json.append(", \"headers\": ").append(original.headers());
    }
    json.append(format == PayloadFormat.JSON ? ", \"json\": " : ", \"value\": ");
    return json.append(value).append('}').toString();
  }

  /**
   * Returns the approximate size in bytes of the record's value, plus the key and headers in {@code
   * original} if that is present.
   */
  public long size() {
    long others =
        original == null
            ? 0
            : Utf8.length(original.headers()) + String.valueOf(original.key()).length();
    return format.valueBytes(Utf8.length(value)) + PayloadFormat.BYTES.valueBytes(others);
  }

  /** Names only the topic, so that no content reaches a log. */
  @Override
  public String toString() {
    return "record for topic [%s]".formatted(topic);
  }
}
