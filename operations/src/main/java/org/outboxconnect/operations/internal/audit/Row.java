package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/**
 * One outbox row that {@link OutboxReader} has read, decoded from the binary format of PostgreSQL's
 * COPY.
 */
final class Row implements OutboxRow {

  final UUID uuid;
  final long position;
  final long createdSecond;
  final String aggregateType;
  final byte @Nullable [] key;
  final @Nullable Envelope envelope;
  final boolean published;
  final boolean discarded;
  final boolean parked;
  private final byte[] payload;
  private final String eventType;
  private final String headers;
  private final PayloadFormat format;

  /** Decodes a row. Each field is preceded by its length, and no field is NULL. */
  Row(ByteBuffer fields) {
    ByteBuffer id = ByteBuffer.wrap(next(fields));
    uuid = new UUID(id.getLong(), id.getLong());
    position = ByteBuffer.wrap(next(fields)).getLong();
    createdSecond = (long) ByteBuffer.wrap(next(fields)).getDouble();
    aggregateType = new String(next(fields), UTF_8);
    byte[] aggregateId = next(fields);
    eventType = new String(next(fields), UTF_8);
    payload = next(fields);
    headers = new String(next(fields), UTF_8);
    published = next(fields)[0] != 0;
    discarded = next(fields)[0] != 0;
    parked = next(fields)[0] != 0;
    format = HeaderSet.formatOf(headers);
    envelope =
        format == PayloadFormat.BYTES ? Envelopes.read(format, new String(payload, UTF_8)) : null;
    Envelope.Original original = original();
    key = original == null ? aggregateId : original.keyBytes();
  }

  Envelope.@Nullable Original original() {
    return envelope == null ? null : envelope.original();
  }

  private static byte[] next(ByteBuffer fields) {
    byte[] field = new byte[fields.getInt()];
    fields.get(field);
    return field;
  }

  /**
   * Returns the value that the row's Kafka record should have, which is the decoded payload. The
   * row's headers name the payload's format. If the payload cannot be decoded in that format, this
   * method returns the payload as it is stored.
   */
  byte @Nullable [] value() {
    try {
      if (envelope != null) {
        return envelope.format().decode(envelope.value());
      }
      return format == PayloadFormat.JSON ? payload : format.decode(new String(payload, UTF_8));
    } catch (IllegalArgumentException unsendable) {
      return payload;
    }
  }

  /**
   * Returns the column's text if the column is needed to build the Kafka record's headers. Returns
   * null for any other column.
   */
  @Override
  public @Nullable String nullableText(Column column) {
    return switch (column) {
      case ID -> id();
      case EVENT_TYPE -> eventType;
      case HEADERS -> headers;
      case PAYLOAD -> envelope == null ? null : envelope.toJson();
      default -> null;
    };
  }

  @Override
  public @Nullable String textIfAny(Column column) {
    return nullableText(column);
  }

  @Override
  public String id() {
    return uuid.toString();
  }

  @Override
  public String topic() {
    return "none";
  }
}
