package org.outboxconnect.client.consumer.internal;

import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;

/**
 * A polled Kafka record, together with the {@link InboxMessage} that was decoded from it, or with
 * the reason why it could not be decoded.
 */
public sealed interface Received {

  /** The record as it was polled. */
  ConsumerRecord<byte[], byte[]> raw();

  /** The record's position. For a dead letter, this is the position in the source topic. */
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
   * <p>A null result is used in the lookup too, where it matches a row without an ID. Earlier
   * releases wrote such rows for records whose key or value is not text.
   */
  default @Nullable UUID formerMessageId() {
    return null;
  }

  /**
   * A record that a handler can process.
   *
   * @param inboxId the ID that the inbox records. This is normally the ID by which the consumer
   *     identifies the message. The exception is a replay, in which an operator has past events
   *     published again. If the replay is addressed to this consumer, the record gets an ID that is
   *     derived from the event's ID and the replay's ID. The inbox does not contain that ID yet, so
   *     the event is applied once more
   * @param truncatedId the different inbox ID that releases up to 0.7.0 gave the record; null for
   *     most records. It exists only if the record's ID header looks like a UUID, but has groups of
   *     digits with unusual lengths. Those releases parsed such a header as a UUID, and dropped the
   *     digits that did not fit. The inbox may therefore list the record under the truncated ID
   */
  record WithMessage(
      ConsumerRecord<byte[], byte[]> raw,
      InboxMessage message,
      UUID inboxId,
      @Nullable UUID formerMessageId,
      @Nullable UUID truncatedId)
      implements Received {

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
