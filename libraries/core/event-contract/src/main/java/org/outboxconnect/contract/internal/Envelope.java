package org.outboxconnect.contract.internal;

import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The content of the column {@code payload} for an event with an explicit topic, which is a topic
 * that the event names itself. The envelope is a JSON object that wraps the topic and the record's
 * value. Its row is marked as {@link PayloadFormat#BYTES}, although that format is normally a JSON
 * string. A relay from a release without envelopes rejects that combination, and so cannot wrongly
 * publish the event to the topic of its aggregate type.
 *
 * @param topic a valid topic name
 * @param value the record's value, as the column would store it in this format
 * @param original the record's partition, timestamp, key and headers; null unless an application
 *     has sent the record to the outbox through a Kafka producer
 */
public record Envelope(
    String topic, PayloadFormat format, String value, @Nullable Original original) {
  /**
   * The prefix of the aggregate type of a record that an application has sent to the outbox through
   * a Kafka producer. The record's topic follows the prefix.
   */
  public static final String TYPE_PREFIX = "__topic.";

  /**
   * The member of {@code headers} that makes PostgreSQL's write functions check the topic. The
   * functions then remove this member. The functions of an earlier schema version reject the
   * member, because its name is reserved.
   */
  public static final String TOPIC_MEMBER = "__connect.outbox.topic";

  /** The Connect header that carries {@link Original#headers} to the converter. */
  public static final String HEADERS_NOTE = "__connect.outbox.headers";

  /**
   * The member of {@code headers} that repeats {@link Original#timestamp} if the application set no
   * timestamp. In that case, the record's timestamp is just the time of the send. If the timestamp
   * in the envelope is corrected later, it differs from this member. The value is kept in {@code
   * headers} because relays of earlier releases ignore it there, whereas they would reject an
   * unknown member of the envelope.
   */
  public static final String SENT_AT = "__outbox.sentAt";

  /** The member of {@code headers} with the application's own header {@code eventId}. */
  public static final String OWN_EVENT_ID = "__outbox.ownEventId";

  private static final int MAX_TEXT_KEY_BYTES = 255;
  private static final int MAX_HEX_KEY_BYTES = 32;

  /**
   * The other parts of a producer's record.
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

  /** The aggregate type of a producer's record. */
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

  /** Whether a column is meant to hold an envelope. It may still be malformed. */
  public static boolean isIn(PayloadFormat marked, @Nullable String column) {
    return marked == PayloadFormat.BYTES && column != null && column.startsWith("{");
  }

  /** The column's text, with the spaces that jsonb would add. */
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

  /** The approximate bytes of the value, and of the original's key and headers. */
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
