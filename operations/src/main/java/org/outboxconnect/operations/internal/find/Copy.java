package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * One record of an event in Kafka.
 *
 * @param key the record's key in hexadecimal digits
 * @param replay the record's replay headers; empty unless a replay has sent it
 * @param inboxIds the IDs under which an inbox can know the record, apart from a replay
 */
record Copy(
    String topic,
    int partition,
    long offset,
    Instant time,
    @Nullable String key,
    @Nullable String type,
    Map<String, String> replay,
    List<UUID> inboxIds) {

  static Copy of(ConsumerRecord<byte[], byte[]> record) {
    return of(record, record.topic());
  }

  /** Reads a record as if it were in this topic, which for a dead letter is its original one. */
  static Copy of(ConsumerRecord<byte[], byte[]> record, String topic) {
    Headers headers = record.headers();
    Map<String, String> replay = new HashMap<>();
    for (String name : List.of(HeaderNames.REPLAY_ID, HeaderNames.REPLAY_FOR)) {
      Optional.ofNullable(text(headers, name)).ifPresent(value -> replay.put(name, value));
    }
    // InboxConsumer records the event's ID, and @Idempotent one that is derived from the topic.
    List<UUID> ids = new ArrayList<>();
    Optional.ofNullable(RecordIds.uuid(idHeader(headers))).ifPresent(ids::add);
    ids.add(
        requireNonNullElse(
            RecordIds.ofEvent(topic, headers),
            RecordIds.ofPosition(topic, record.partition(), record.offset(), record.timestamp())));
    return new Copy(
        topic,
        record.partition(),
        record.offset(),
        Instant.ofEpochMilli(record.timestamp()),
        record.key() == null ? null : HexFormat.of().formatHex(record.key()),
        text(headers, HeaderNames.EVENT_TYPE),
        Map.copyOf(replay),
        List.copyOf(ids));
  }

  /** Returns a record's event ID, or null if it has none. */
  static @Nullable String eventIdOf(Headers headers) {
    Header header = idHeader(headers);
    return header == null || header.value() == null
        ? null
        : normalize(new String(header.value(), UTF_8));
  }

  /** Returns a UUID in lower case, and any other ID unchanged. */
  static String normalize(String id) {
    String lower = id.toLowerCase(Locale.ROOT);
    return lower.equals(id) || id.matches(Query.UUID_FORM) ? lower : id;
  }

  private static @Nullable Header idHeader(Headers headers) {
    Header eventId = headers.lastHeader(HeaderNames.EVENT_ID);
    return eventId == null ? headers.lastHeader(HeaderNames.ID) : eventId;
  }

  static @Nullable String text(Headers headers, String name) {
    Header header = headers.lastHeader(name);
    return header == null || header.value() == null ? null : new String(header.value(), UTF_8);
  }

  TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /** The position in the form that dead letters use. */
  String position() {
    return topic + ":" + partition + ":" + offset;
  }

  /** Returns the ID of the replay that asks this consumer to apply the event again, if any. */
  Optional<String> replayFor(String consumer) {
    return consumer.equals(replay.get(HeaderNames.REPLAY_FOR))
        ? Optional.ofNullable(replay.get(HeaderNames.REPLAY_ID))
        : Optional.empty();
  }

  /** Returns the entries under which this consumer's inbox can know the record. */
  List<InboxEntry> entriesOf(String consumer) {
    byte[] bytes = key == null ? null : HexFormat.of().parseHex(key);
    Map<String, String> own = replayFor(consumer).isEmpty() ? Map.of() : replay;
    return inboxIds.stream()
        .map(id -> InboxEntry.of(Inbox.forConsumer(consumer).idFor(id, own), bytes, type))
        .toList();
  }

  /** Whether the record has this key, which is given as an inbox stores it for a dead letter. */
  boolean hasKey(String text) {
    return text.equals("0x" + key) || HexFormat.of().formatHex(text.getBytes(UTF_8)).equals(key);
  }

  /** Names the record among those that share its ID. */
  String keyAndType() {
    String text =
        key == null ? "no key" : "key " + Envelope.aggregateIdOf(HexFormat.of().parseHex(key));
    return type == null ? text : text + ", " + type;
  }

  /** Whether a consumer takes the two for the same event. A missing type matches any type. */
  boolean matches(Copy other) {
    return Objects.equals(key, other.key)
        && (type == null || other.type == null || type.equals(other.type));
  }

  /** Whether this copy repeats an earlier one in the same topic. */
  boolean repeats(Copy other) {
    return topic.equals(other.topic)
        && matches(other)
        && (partition == other.partition ? offset > other.offset : time.isAfter(other.time));
  }

  Step toStep(boolean isFirst) {
    String detail = isFirst ? null : "a duplicate";
    if (replay.containsKey(HeaderNames.REPLAY_ID)) {
      String consumer = replay.get(HeaderNames.REPLAY_FOR);
      detail =
          "replay "
              + replay.get(HeaderNames.REPLAY_ID)
              + (consumer == null ? "" : " for " + consumer);
    }
    return new Step(time, "kafka", topic, Step.State.DELIVERED, partition, offset, detail, null);
  }
}
