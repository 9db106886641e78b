package org.outboxconnect.relay.internal.engine;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.SendTimes;

/**
 * An event that is ready to be sent.
 *
 * @param payload the payload as it is stored; {@code format} decodes it into the record's value
 * @param original the parts of the original Kafka record, such as its key and its own headers,
 *     which precede the relay's; null unless a Kafka producer has written the event
 * @param timestampExpiry the time, in epoch milliseconds, after which the time of sending replaces
 *     the original record's timestamp; see {@link SendTimes#expiry}
 */
public record Message(
    Outcomes.Receipt receipt,
    String aggregateId,
    String payload,
    PayloadFormat format,
    HeaderSet headers,
    Envelope.@Nullable Original original,
    long timestampExpiry) {
  /** The record's topic. */
  public String topic() {
    return receipt.topic();
  }

  /** The record's key. */
  public byte @Nullable [] key() {
    return original == null ? aggregateId.getBytes(StandardCharsets.UTF_8) : original.keyBytes();
  }

  /** The record's partition; null lets the producer choose it. */
  public @Nullable Integer partition() {
    return original == null ? null : original.partition();
  }

  /** The record's timestamp; null stands for the time of sending. */
  public @Nullable Long timestamp() {
    return original == null ? null : SendTimes.timestamp(original, timestampExpiry);
  }

  /**
   * Passes the relay's headers to the action, in order. The last header of an event is {@code id},
   * as with Debezium's outbox transform, EventRouter.
   */
  public void forEachHeader(BiConsumer<String, String> action) {
    if (original != null) {
      headers.forEach(
          (name, value) -> {
            if (HeaderNames.identifiesDelivery(name)) {
              action.accept(name, value);
            }
          });
      return;
    }
    headers.forEach(action);
    action.accept(
        HeaderNames.ID, Objects.requireNonNullElse(headers.adoptedId(), receipt.event().id()));
  }

  /** Identifies the event, without revealing its content. */
  @Override
  public String toString() {
    return receipt.event().toString();
  }
}
