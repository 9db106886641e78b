package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.client.consumer.IdFunction;
import org.outboxconnect.client.consumer.IdentifyBy;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Decodes Kafka records, and determines for each record the ID by which the inbox recognizes
 * duplicates. Thread-safe.
 */
public final class RecordReader {
  private static final String NO_ID_HINT =
      ". [Hint: set identifyBy(EVENT_ID_OR_POSITION), in Spring Boot outbox.listener.identify-by=event-id-or-position, and redrive]";

  private final Map<String, String> idSources;
  private final IdentifyBy identifyBy;
  private final IdFunction idFunction;
  private final Inbox inbox;

  /**
   * Creates a reader.
   *
   * <p>{@code idSources} maps topics to <i>source names</i>. A topic needs a source name if the IDs
   * of its records are not UUIDs. The source name identifies the table that issues those IDs. The
   * reader derives a record's UUID from the record's ID and the source name.
   *
   * <p>{@code inbox} is needed for replays. In a replay, an operator publishes a past event again,
   * so that this consumer applies it once more. The reader asks {@code inbox} to derive a new ID
   * for the replayed record, because the event's own ID would make the record a duplicate.
   */
  public RecordReader(
      Map<String, String> idSources, IdentifyBy identifyBy, IdFunction idFunction, Inbox inbox) {
    this.idSources = Map.copyOf(idSources);
    this.identifyBy = identifyBy;
    this.idFunction = idFunction;
    this.inbox = inbox;
  }

  /** Decodes a record. This never throws: an invalid record is {@link Received.Unreadable}. */
  public Received read(ConsumerRecord<byte[], byte[]> raw) {
    UUID eventId = eventId(raw);
    InboxMessage message = messageOf(raw, eventId == null ? positionOf(raw) : eventId);
    RecordPosition position = message.position();
    String chosen;
    try {
      chosen = idFunction.idOf(message);
    } catch (RuntimeException e) {
      return new Received.Unreadable(
          raw, position, message.key(), "the ID function has thrown " + e.getClass().getName());
    }
    if (chosen == null && eventId == null && identifyBy == IdentifyBy.EVENT_ID) {
      boolean hasHeader =
          message.headers().containsKey(HeaderNames.ID)
              || message.headers().containsKey(HeaderNames.EVENT_ID);
      return new Received.Unreadable(
          raw,
          position,
          message.key(),
          (hasHeader ? "header id is not a UUID" : "header id is missing") + NO_ID_HINT);
    }
    UUID id = chosen == null ? identity(raw, message) : RecordIds.ofKey(raw.topic(), chosen);
    UUID inboxId = idFor(id, message);
    InboxEntry entry = entryOf(inboxId, chosen, raw, message);
    InboxEntry original = inboxId.equals(id) ? null : entryOf(id, chosen, raw, message);
    UUID usual = eventId == null ? null : idFor(eventId, message);
    boolean wasUnreadable =
        !Arrays.equals(raw.key(), message.key() == null ? null : message.key().getBytes(UTF_8))
            || (!message.isText() && !message.isTombstone());
    UUID truncated = truncatedIdentity(raw, eventId, chosen);
    if (truncated != null) {
      UUID former = idFor(truncated, message);
      return new Received.WithMessage(raw, message, entry, original, former, former);
    }
    return new Received.WithMessage(
        raw, message, entry, original, inboxId.equals(usual) && wasUnreadable ? null : usual, null);
  }

  /** A copy for another consumer is skipped, but keeps its ID, which a dead letter may have. */
  private UUID idFor(UUID id, InboxMessage message) {
    UUID replayed = inbox.idFor(id, message.headers());
    return replayed.equals(InboxEntry.FOR_ANOTHER) ? id : replayed;
  }

  /** An ID that the application has chosen alone decides which records are the same. */
  private static InboxEntry entryOf(
      UUID id, @Nullable String chosen, ConsumerRecord<byte[], byte[]> raw, InboxMessage message) {
    return chosen == null
        ? InboxEntry.of(id, raw.key(), message.eventType())
        : InboxEntry.unique(id);
  }

  /**
   * Returns the ID that releases up to 0.7.0 gave the record, if those releases truncated its ID
   * header. Returns null for all other records.
   *
   * <p>An ID header can look like a UUID, but have groups of digits with unusual lengths. Releases
   * up to 0.7.0 parsed such a header as a UUID, and dropped the digits that did not fit. If one of
   * those releases has applied the record, the inbox therefore contains the ID that this method
   * returns. See {@link RecordIds#truncatedUuid}.
   */
  private @Nullable UUID truncatedIdentity(
      ConsumerRecord<byte[], byte[]> raw, @Nullable UUID eventId, @Nullable String chosen) {
    if (chosen == null && identifyBy == IdentifyBy.TOPIC_EVENT_ID_OR_POSITION) {
      return RecordIds.ofTruncatedEvent(raw.topic(), raw.headers());
    }
    UUID truncated = truncatedEventId(raw, eventId);
    if (chosen == null || truncated == null) {
      return truncated;
    }
    String formerlyChosen;
    try {
      formerlyChosen = idFunction.idOf(messageOf(raw, truncated));
    } catch (RuntimeException e) {
      // An earlier release would have called the ID function with the same truncated ID, and would
      // have got this exception too. So that release cannot have applied the record.
      return null;
    }
    return formerlyChosen == null || formerlyChosen.equals(chosen)
        ? null
        : RecordIds.ofKey(raw.topic(), formerlyChosen);
  }

  private static InboxMessage messageOf(ConsumerRecord<byte[], byte[]> raw, UUID id) {
    RecordPosition position = new RecordPosition(raw.topic(), raw.partition(), raw.offset());
    return InboxMessage.ofRecord(id, position, raw.key(), raw.value(), texts(raw.headers()));
  }

  private static @Nullable UUID truncatedEventId(
      ConsumerRecord<byte[], byte[]> raw, @Nullable UUID eventId) {
    for (String name : List.of(HeaderNames.ID, HeaderNames.EVENT_ID)) {
      Header header = raw.headers().lastHeader(name);
      UUID truncated = RecordIds.truncatedUuid(header);
      if (truncated != null && Objects.equals(eventId, RecordIds.uuid(header))) {
        return truncated;
      }
    }
    return null;
  }

  private UUID identity(ConsumerRecord<byte[], byte[]> raw, InboxMessage message) {
    if (identifyBy != IdentifyBy.TOPIC_EVENT_ID_OR_POSITION) {
      return message.id();
    }
    UUID id = RecordIds.ofEvent(raw.topic(), raw.headers());
    return id == null ? positionOf(raw) : id;
  }

  private static UUID positionOf(ConsumerRecord<?, ?> raw) {
    return RecordIds.ofPosition(raw.topic(), raw.partition(), raw.offset(), raw.timestamp());
  }

  private @Nullable UUID eventId(ConsumerRecord<byte[], byte[]> record) {
    Header header = idHeader(record.headers());
    if (header == null || header.value() == null) {
      return null;
    }
    UUID id = RecordIds.uuid(header);
    String source = idSources.get(record.topic());
    // If the header's value is not a UUID and the topic has a source name, derive a UUID from the
    // value and that name. Do so even if the record also has a UUID in its header eventId, so that
    // an event gets the same UUID whichever relay has sent it.
    if (id == null && source != null && header.value().length > 0) {
      return MessageIds.of(source, new String(header.value(), UTF_8));
    }
    return id == null ? RecordIds.eventId(record.headers()) : id;
  }

  /**
   * Chooses which of the headers {@code id} and {@code eventId} holds the event's ID. If their
   * values differ, the order of the two headers shows who wrote {@code id}:
   *
   * <ul>
   *   <li>If {@code id} comes after {@code eventId}, a relay has added it, and it holds the event's
   *       ID.
   *   <li>If {@code id} comes before {@code eventId}, the record is from {@code OutboxProducer}.
   *       The header {@code id} then belongs to the application, and {@code eventId} holds the
   *       event's ID. This method still chooses {@code id} if either header has a value that is not
   *       a UUID, or if {@code eventId} has no value.
   * </ul>
   */
  private static @Nullable Header idHeader(Headers headers) {
    Header id = headers.lastHeader(HeaderNames.ID);
    Header eventId = headers.lastHeader(HeaderNames.EVENT_ID);
    if (id == null || eventId == null || Arrays.equals(id.value(), eventId.value())) {
      return id == null ? eventId : id;
    }
    List<Header> all = List.of(headers.toArray());
    boolean isProduced =
        all.lastIndexOf(eventId) > all.lastIndexOf(id) && RecordIds.uuid(eventId) != null;
    return isProduced && (RecordIds.uuid(id) != null || id.value() == null) ? eventId : id;
  }

  private static Map<String, String> texts(Headers headers) {
    Map<String, String> texts = new HashMap<>();
    for (Header header : headers) {
      byte[] value = header.value();
      if (value != null) {
        texts.put(header.key(), new String(value, UTF_8));
      }
    }
    return texts;
  }
}
