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
 * @param original the parts of the application's original Kafka record, such as its key and
 *     headers. Such a record exists only if the application wrote the event through {@code
 *     OutboxProducer}, a Kafka producer that writes to the outbox; otherwise this component is
 *     null. In the published record, the original headers precede the headers that the relay adds
 * @param timestampExpiry the time, in epoch milliseconds, until which the published record keeps
 *     the timestamp of the original record. If the relay sends the record later, the record gets
 *     the current time instead, so that the topic's retention does not delete it at once; see
 *     {@link SendTimes#expiry}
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

  /** The record's timestamp; null lets the producer use the time of sending. */
  public @Nullable Long timestamp() {
    return original == null ? null : SendTimes.timestamp(original, timestampExpiry);
  }

  /**
   * Calls the action for each header that the relay adds, in order. For an event that was written
   * through {@code OutboxProducer}, the relay adds only the headers that identify the delivery,
   * such as {@code eventId}. For any other event, the relay adds all of {@code headers}, followed
   * by the header {@code id}. Debezium's outbox transform, EventRouter, also puts {@code id} last.
   */
  public void forEachHeader(BiConsumer<String, String> action) {
    if (original != null) {
      headers.forEach((name, value) -> {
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
