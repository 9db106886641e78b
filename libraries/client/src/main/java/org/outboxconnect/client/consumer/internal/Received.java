package org.outboxconnect.client.consumer.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.RecordIds;

/**
 * A polled Kafka record, together with the {@link InboxMessage} that was decoded from it, or with
 * the reason why it could not be decoded.
 */
public sealed interface Received {

  /** The record as it was polled. */
  ConsumerRecord<byte[], byte[]> raw();

  /**
   * The record's topic, partition and offset. For a dead letter, these are the values that the
   * record had in its original topic, not in the dead-letter topic.
   */
  RecordPosition position();

  /** The record's key, in the form of {@link InboxMessage#key}. */
  @Nullable String key();

  /** The partition of {@link #position}. */
  default TopicPartition partition() {
    return new TopicPartition(raw().topic(), raw().partition());
  }

  /** The ID that the inbox records; null if the record is unreadable. */
  default @Nullable UUID messageId() {
    return this instanceof WithMessage readable ? readable.inboxId() : null;
  }

  /**
   * Returns a second ID with which to look up the record in {@code inbox_parked}, the table that
   * lists the dead letters.
   *
   * <p>The record may have been dead-lettered while the consumer had other settings, or by an
   * earlier release of this library. Its row can then have a different ID than {@link #messageId},
   * so a lookup accepts either ID. The second ID is usually the one that the record gets with the
   * default settings.
   *
   * <p>If the result is null, the lookup accepts a row that has no ID. Earlier releases wrote a row
   * without an ID for a record whose key or value is not text.
   */
  default @Nullable UUID formerMessageId() {
    return null;
  }

  /**
   * A record that a handler can process.
   *
   * <p>An operator can <em>replay</em> a past event for this consumer. A replay publishes the event
   * again, so that the consumer applies it once more. The inbox would skip the replayed record as a
   * duplicate if the record had the event's own ID. The record therefore gets a new ID, which is
   * derived from the event's ID and the replay's ID.
   *
   * @param entry what the inbox records. Its ID is normally the event's, but the consumer's
   *     settings can select another way to identify a message. If the record was replayed for this
   *     consumer, it is the derived ID
   * @param original the entry of the record that a replay for this consumer repeats; otherwise null
   * @param truncatedId the truncated ID that a release up to 0.7.0 may have stored in the inbox for
   *     this record; null for most records. An ID header can look like a UUID, but have groups of
   *     digits with unusual lengths. Releases up to 0.7.0 parsed such a header as a UUID, and
   *     dropped the digits that did not fit. Only a record with such a header has a truncated ID
   */
  record WithMessage(
      ConsumerRecord<byte[], byte[]> raw,
      InboxMessage message,
      InboxEntry entry,
      @Nullable InboxEntry original,
      @Nullable UUID formerMessageId,
      @Nullable UUID truncatedId)
      implements Received {

    /** The ID of the record's row in the inbox, as far as it is known. */
    public UUID inboxId() {
      return entry.rowId();
    }

    /** Returns this record with the entry under which the inbox has it. */
    public WithMessage storedAs(InboxEntry stored) {
      return new WithMessage(raw, message, stored, original, formerMessageId, truncatedId);
    }

    /**
     * Returns the entries to record for this record, its own first. Recording the {@link #original}
     * shows whether the consumer has applied the event, and makes it a duplicate if it arrives
     * after its replay. With another identity than the event ID, that ID is recorded too, by which
     * {@code outboxctl find} knows the event.
     */
    public List<InboxEntry> entries() {
      List<InboxEntry> entries = new ArrayList<>(1);
      entries.add(entry);
      if (original != null) {
        entries.add(original);
      }
      if (entry.kind() != InboxEntry.Kind.REUSED
          && !entries.get(entries.size() - 1).id().equals(message.id())) {
        entries.add(InboxEntry.unique(message.id()));
      }
      return entries;
    }

    /**
     * Returns this record with the identity that it has as a stored dead letter with the reason
     * {@code reused_id}. If the application has set an ID function since then, the record keeps
     * that function's ID.
     */
    public WithMessage identifiedByKeyAndType() {
      UUID usual = formerMessageId == null ? entry.id() : formerMessageId;
      UUID former = RecordIds.ofKeyAndType(usual, raw.key(), message.eventType());
      UUID truncated = entry.kind() == InboxEntry.Kind.UNIQUE ? truncatedId : null;
      return new WithMessage(raw, message, entry.reused(), original, former, truncated);
    }

    @Override
    public RecordPosition position() {
      return message.position();
    }

    @Override
    public @Nullable String key() {
      return message.key();
    }
  }

  /**
   * A record that could not be decoded, and is dead-lettered without a call of the handler. The
   * text {@code problem} gives the reason, and quotes none of the record's content.
   */
  record Unreadable(
      ConsumerRecord<byte[], byte[]> raw,
      RecordPosition position,
      @Nullable String key,
      String problem)
      implements Received {}
}
