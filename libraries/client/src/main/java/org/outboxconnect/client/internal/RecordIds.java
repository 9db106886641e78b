package org.outboxconnect.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.UUID;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Derives the identity of a Kafka record, which is the UUID by which an inbox recognizes the record
 * within its topic. Inboxes store these identities, so the way in which they are derived must never
 * change.
 *
 * <p>An inbox table can be partitioned by time, using the timestamp in the first 48 bits of each
 * UUID. An identity therefore begins with a timestamp if one is available. An identity that is
 * derived from an event's UUID keeps the first 48 bits of that UUID. An identity that is derived
 * from a record's position begins with the record's timestamp.
 */
public final class RecordIds {
  private static final int UUID_LENGTH = 36;
  private static final int BITS_AFTER_TIME = 16;

  private RecordIds() {}

  /**
   * Returns the value of the header {@code eventId}, or null if the header is missing or not a
   * UUID.
   */
  public static @Nullable UUID eventId(Headers headers) {
    return uuid(headers.lastHeader(HeaderNames.EVENT_ID));
  }

  /**
   * Parses the header's value as a UUID, and returns null if the value is not a UUID.
   *
   * <p>A UUID normally has groups of 8, 4, 4, 4 and 12 digits. {@link UUID#fromString} also accepts
   * a value whose groups have other lengths, such as {@code 20270104-093000-0001-0002-0000000042}.
   * It drops the digits that do not fit, so different values can result in the same UUID. For a
   * value with such groups, this method therefore derives a UUID from the whole text instead.
   */
  public static @Nullable UUID uuid(@Nullable Header header) {
    UUID parsed = parse(header);
    return header == null || parsed == null || hasUsualGroups(header.value())
        ? parsed
        : MessageIds.of("irregular uuid", new String(header.value(), UTF_8));
  }

  /**
   * Parses a header value whose groups of digits have unusual lengths (see {@link #uuid}), and
   * drops the digits that do not fit. The result is called the <i>truncated UUID</i>. Returns null
   * for any other value.
   *
   * <p>Releases up to 0.7.0 parse such values in the same way, so an inbox can contain rows that
   * are based on a truncated UUID. Callers may look the truncated UUID up in an inbox to recognize
   * a duplicate. They must never record it there, because different values can result in the same
   * truncated UUID.
   */
  public static @Nullable UUID truncatedUuid(@Nullable Header header) {
    boolean isIrregular =
        header != null
            && header.value() != null
            && header.value().length == UUID_LENGTH
            && !hasUsualGroups(header.value());
    return isIrregular ? parse(header) : null;
  }

  private static boolean hasUsualGroups(byte[] text) {
    return text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-';
  }

  private static @Nullable UUID parse(@Nullable Header header) {
    // Check the length here, because UUID.fromString also accepts shorter texts.
    if (header == null || header.value() == null || header.value().length != UUID_LENGTH) {
      return null;
    }
    try {
      return UUID.fromString(new String(header.value(), UTF_8));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /**
   * Derives the identity from the header {@code eventId}, which can be any text. Returns null if
   * that header is missing or empty.
   */
  public static @Nullable UUID ofEvent(String topic, Headers headers) {
    Header header = headers.lastHeader(HeaderNames.EVENT_ID);
    UUID eventId = uuid(header);
    if (eventId == null) {
      return header == null || header.value() == null || header.value().length == 0
          ? null
          : MessageIds.of("text " + topic, HexFormat.of().formatHex(header.value()));
    }
    return inTopic(topic, eventId);
  }

  /**
   * Derives the identity as {@link #ofEvent} does, but from the {@link #truncatedUuid} of the
   * header {@code eventId}. Returns null if the header has no truncated UUID.
   */
  public static @Nullable UUID ofTruncatedEvent(String topic, Headers headers) {
    UUID truncated = truncatedUuid(headers.lastHeader(HeaderNames.EVENT_ID));
    return truncated == null ? null : inTopic(topic, truncated);
  }

  /** Derives the identity of a record whose header {@code eventId} has this UUID. */
  public static UUID inTopic(String topic, UUID eventId) {
    return withTime(
        eventId.getMostSignificantBits() >>> BITS_AFTER_TIME,
        MessageIds.of("event " + topic, eventId.toString()));
  }

  /**
   * Derives the identity from the record's topic, partition and offset, for a record that has no
   * event ID. The timestamp is included, so that the identity differs when a recreated topic reuses
   * the offset.
   */
  public static UUID ofPosition(String topic, int partition, long offset, long timestamp) {
    return withTime(
        timestamp, MessageIds.of("position " + topic, partition + " " + offset + " " + timestamp));
  }

  /** Derives the identity from a key that the application has chosen. */
  public static UUID ofKey(String topic, String key) {
    return MessageIds.of("key " + topic, key);
  }

  /** Derives the identity of a record that has the same ID as a record of another key or type. */
  public static UUID ofKeyAndType(UUID id, byte @Nullable [] key, @Nullable String type) {
    String keyText = key == null ? "none" : HexFormat.of().formatHex(key);
    return withTime(
        id.getMostSignificantBits() >>> BITS_AFTER_TIME,
        MessageIds.of("reused " + id, type == null ? keyText : keyText + " " + type));
  }

  /** Derives the ID that {@code @Idempotent} of 0.10.0 recorded when it found an ID reused. */
  public static UUID reuseMarkOf(UUID id) {
    return ofKeyAndType(id, null, "reused");
  }

  private static UUID withTime(long millis, UUID hash) {
    return new UUID(
        millis << BITS_AFTER_TIME | (hash.getMostSignificantBits() & 0xFFFF),
        hash.getLeastSignificantBits());
  }
}
