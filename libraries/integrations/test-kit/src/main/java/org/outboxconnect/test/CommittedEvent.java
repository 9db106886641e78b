package org.outboxconnect.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.sql.internal.Sql;

/**
 * An event whose transaction has committed.
 *
 * @param value the value of the Kafka record; null for a tombstone. A JSON payload has the form in
 *     which PostgreSQL prints a jsonb value
 * @param headers the event's own headers, including its trace context. A Kafka record that was sent
 *     through {@code OutboxProducer} can have several headers with the same name. For such a
 *     record, the map has the last value of each header, as a string
 * @param topic the explicit topic, which is a topic that the event itself names; null if the
 *     aggregate type determines the topic
 * @param key the key of the Kafka record
 */
public record CommittedEvent(
    UUID id,
    String aggregateType,
    String aggregateId,
    String eventType,
    @Nullable ByteBuffer value,
    Map<String, String> headers,
    @Nullable String topic,
    @Nullable ByteBuffer key) {

  /** Copies the buffers and the headers. */
  public CommittedEvent {
    value = value == null ? null : ByteBuffer.wrap(remaining(value)).asReadOnlyBuffer();
    key = key == null ? null : ByteBuffer.wrap(remaining(key)).asReadOnlyBuffer();
    headers = Map.copyOf(headers);
  }

  /** Creates an event without an explicit topic. */
  public CommittedEvent(
      UUID id,
      String aggregateType,
      String aggregateId,
      String eventType,
      @Nullable ByteBuffer value,
      Map<String, String> headers) {
    this(
        id, aggregateType, aggregateId, eventType, value, headers, null, UTF_8.encode(aggregateId));
  }

  /** Creates an event whose value is text. */
  public CommittedEvent(
      UUID id,
      String aggregateType,
      String aggregateId,
      String eventType,
      String payload,
      Map<String, String> headers) {
    this(id, aggregateType, aggregateId, eventType, UTF_8.encode(payload), headers);
  }

  private static byte[] remaining(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  /**
   * Returns the event as it would be after a commit, without writing anything. On PostgreSQL, this
   * method lets the database convert a JSON payload to jsonb, which can reorder the payload's
   * members.
   */
  public static CommittedEvent of(OutboxEvent event, DataSource dataSource) {
    byte[] value = event.isJson() ? normalised(event, dataSource) : event.payloadBytes();
    return new CommittedEvent(
        event.id(),
        event.aggregateType(),
        event.aggregateId(),
        event.eventType(),
        value == null ? null : ByteBuffer.wrap(value),
        event.headers(),
        event.topic().orElse(null),
        UTF_8.encode(event.aggregateId()));
  }

  private static byte[] normalised(OutboxEvent event, DataSource dataSource) {
    try (Connection connection = dataSource.getConnection()) {
      if (Sql.of(connection).isPresent()) {
        return event.payloadJson().getBytes(UTF_8);
      }
      return new Session(connection)
          .query("SELECT ?::jsonb", row -> row.getString(1).getBytes(UTF_8), event.payloadJson())
          .get(0);
    } catch (SQLException e) {
      throw new IllegalStateException(
          "Cannot convert the payload of %s to jsonb".formatted(event), e);
    }
  }

  /** A read-only view of the record's value; null for a tombstone. */
  @Override
  public @Nullable ByteBuffer value() {
    return value == null ? null : value.duplicate();
  }

  /** A read-only view of the record's key; null if it has none. */
  @Override
  public @Nullable ByteBuffer key() {
    return key == null ? null : key.duplicate();
  }

  /** A copy of the record's value; null for a tombstone. */
  public byte @Nullable [] payloadBytes() {
    return value == null ? null : remaining(value);
  }

  /**
   * The record's value as text.
   *
   * @throws IllegalStateException if the event is a tombstone, or its value is not valid UTF-8
   */
  public String payload() {
    return text()
        .orElseThrow(() ->
            new IllegalStateException(
                "The value of event [%s] is not text. [Hint: call payloadBytes() or isTombstone()]"
                    .formatted(id)));
  }

  private Optional<String> text() {
    return Optional.ofNullable(value)
        .map(bytes -> UTF_8.decode(bytes.duplicate()).toString())
        .filter(text -> ByteBuffer.wrap(text.getBytes(UTF_8)).equals(value));
  }

  /** Whether the record's value is null. */
  public boolean isTombstone() {
    return value == null;
  }

  /**
   * The message that a consumer reads from the event's topic. That is the explicit topic if the
   * event has one, and {@code <aggregateType>.events} if it has none.
   */
  public InboxMessage toMessage() {
    return toMessage(topic == null ? aggregateType + ".events" : topic);
  }

  /** The message that a consumer reads from this topic, at offset 0 of partition 0. */
  public InboxMessage toMessage(String topic) {
    Map<String, String> all = new HashMap<>(headers);
    all.put("eventId", id.toString());
    // An aggregate type with this prefix marks a Kafka record that was sent through OutboxProducer.
    // The relay adds only the header eventId to such a record. Other events get two more headers.
    if (!aggregateType.startsWith(Envelope.TYPE_PREFIX)) {
      all.put("id", id.toString());
      all.put("eventType", eventType);
    }
    return InboxMessage.ofRecord(
        id,
        new RecordPosition(topic, 0, 0),
        key == null ? null : remaining(key),
        payloadBytes(),
        all);
  }

  /** Shows the value as text if it is valid UTF-8, and in hexadecimal if it is not. */
  @Override
  public String toString() {
    byte[] bytes = payloadBytes();
    String shown =
        bytes == null
            ? "tombstone"
            : text().orElseGet(() -> "0x" + HexFormat.of().formatHex(bytes));
    return "CommittedEvent[id=%s, aggregateType=%s, aggregateId=%s, eventType=%s, value=%s, headers=%s]"
        .formatted(id, aggregateType, aggregateId, eventType, shown, headers);
  }
}
