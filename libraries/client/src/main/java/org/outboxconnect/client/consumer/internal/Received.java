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
   * Returns a second ID under which the record can have a row in {@code inbox_parked}, if it was
   * dead-lettered with other settings or by an earlier release. This is usually the ID that the
   * record has with the default settings. Null matches a row without an ID, which earlier releases
   * wrote for a record whose key or value is not text.
   */
  default @Nullable UUID formerMessageId() {
    return null;
  }

  /**
   * A record that a handler can process.
   *
   * @param inboxId the ID that the inbox records. It is the message's identity, except for a
   *     replay, which is a past event that an operator has had published again. A replay that is
   *     addressed to this consumer gets a derived ID, so that the event is applied once more
   * @param truncatedId the identity that earlier releases gave the record, if they dropped digits
   *     when they parsed its ID as a UUID; null for all other records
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

  /** A record that is dead-lettered without an attempt. The problem quotes none of its content. */
  record Unreadable(
      ConsumerRecord<byte[], byte[]> raw,
      RecordPosition position,
      @Nullable String key,
      String problem)
      implements Received {}
}
