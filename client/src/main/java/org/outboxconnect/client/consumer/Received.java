package org.outboxconnect.client.consumer;

import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A record as it came, with the message in it, or with what keeps it from being one. */
sealed interface Received {

  ConsumerRecord<byte[], byte[]> raw();

  RecordPosition position();

  /** Its key as text; null if it has none, or that is no text. */
  @Nullable String key();

  default TopicPartition partition() {
    return new TopicPartition(raw().topic(), raw().partition());
  }

  /** As {@code inbox_parked} has it: null if there is no message. */
  default @Nullable UUID messageId() {
    return this instanceof WithMessage readable ? readable.message().id() : null;
  }

  /** One that a handler can be given. */
  record WithMessage(ConsumerRecord<byte[], byte[]> raw, InboxMessage message) implements Received {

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
   * One that is set aside untried.
   *
   * @param problem what can't be read, without content
   */
  record Unreadable(
      ConsumerRecord<byte[], byte[]> raw,
      RecordPosition position,
      @Nullable String key,
      String problem)
      implements Received {}
}
