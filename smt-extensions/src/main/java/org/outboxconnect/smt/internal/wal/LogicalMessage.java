package org.outboxconnect.smt.internal.wal;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Utf8;

/**
 * A logical decoding message ({@code pg_logical_emit_message}) that is addressed to an outbox: its
 * prefix begins with {@code outbox.}, ignoring case. Any role that can connect to the database can
 * write one, so its prefix and content are untrusted.
 */
public final class LogicalMessage {

  private static final String SCHEMA_NAME = "io.debezium.connector.postgresql.MessageValue";

  private final String prefix;
  private final Struct message;
  private final Struct source;
  private final Struct change;
  private final String topic;
  private @Nullable MessageTable table; // parsed on first use

  private LogicalMessage(
      String prefix, Struct message, Struct source, Struct change, String topic) {
    this.prefix = prefix;
    this.message = message;
    this.source = source;
    this.change = change;
    this.topic = topic;
  }

  /**
   * Returns the message that a record holds. Empty for a record that is not a Debezium logical
   * decoding message, and for a message whose prefix does not address an outbox, such as a
   * heartbeat that is written as a message.
   */
  public static Optional<LogicalMessage> forOutbox(ConnectRecord<?> record) {
    if (record.value() instanceof Struct change
        && SCHEMA_NAME.equals(change.schema().name())
        && fieldOf(change, "source") instanceof Struct source
        && fieldOf(change, "message") instanceof Struct message
        && fieldOf(message, "prefix") instanceof String prefix
        && MessageTable.isMeantBy(prefix)) {
      return Optional.of(new LogicalMessage(prefix, message, source, change, record.topic()));
    }
    return Optional.empty();
  }

  /**
   * Returns the event that the message contains, or empty if the message is not in the form that
   * the SQL function {@code outbox_emit} writes. A non-transactional message is not an event
   * either, because it is sent even if its transaction rolls back. Such a message is recognized by
   * the fact that Debezium gives it no transaction ID.
   *
   * @throws DataException see {@link #content()}
   */
  public Optional<MessageRow> row() {
    // Read the content before the checks below, so that a wrong binary.handling.mode on the
    // connector causes an exception for every message, even one that is not an event.
    Optional<String> text = text();
    if (table().isEmpty() || fieldOf(source, "txId") == null) {
      return Optional.empty();
    }
    return text.flatMap(MessageRow::read);
  }

  /** Returns the outbox table that the message's prefix names; empty if the prefix is malformed. */
  public Optional<MessageTable> table() {
    if (table == null) {
      table = MessageTable.of(prefix).orElse(null);
    }
    return Optional.ofNullable(table);
  }

  /** The value of Debezium's record, which has the message's time and source. */
  public Struct change() {
    return change;
  }

  /**
   * Returns the field {@code source} of Debezium's record. It names the connector, the database,
   * the transaction and the LSN, but no table.
   */
  public Struct source() {
    return source;
  }

  /** The prefix as it was written: any text of any length. */
  public String prefix() {
    return prefix;
  }

  /**
   * The content as text, or empty if it is not UTF-8.
   *
   * @throws DataException see {@link #content()}
   */
  public Optional<String> text() {
    return Optional.ofNullable(Utf8.decode(content()));
  }

  /**
   * Returns a copy of the content as it was written. The content can be any bytes, and can be
   * empty.
   *
   * @throws DataException if Debezium delivers the content as text instead of bytes. The cause is
   *     the connector's setting {@code binary.handling.mode}, and not the message.
   */
  public byte[] content() {
    ByteBuffer buffer = buffer();
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }

  private ByteBuffer buffer() {
    Field field = message.schema().field("content");
    if (field == null || field.schema().type() != Schema.Type.BYTES) {
      throw new DataException(
          "Content of %s has type [%s], expected [BYTES]. [Hint: set binary.handling.mode=bytes on the connector]"
              .formatted(this, field == null ? "none" : field.schema().type()));
    }
    Object content = message.get(field);
    if (content instanceof ByteBuffer buffer) {
      return buffer.duplicate(); // reading the duplicate does not move the original's position
    }
    return content instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : ByteBuffer.allocate(0);
  }

  /** The position in the WAL; null if Debezium gives none. */
  public @Nullable String logSequenceNumber() {
    Object lsn = fieldOf(source, "lsn");
    return lsn == null ? null : lsn.toString();
  }

  /**
   * Names the message by prefix (escaped, and cut if long), topic and position, for logs and
   * errors.
   */
  @Override
  public String toString() {
    String lsn = logSequenceNumber();
    return "message with prefix [%s] on topic [%s] at LSN [%s]"
        .formatted(PrintableText.of(prefix), topic, lsn == null ? "unknown" : lsn);
  }

  public static @Nullable Object fieldOf(Struct struct, String name) {
    Field field = struct.schema().field(name);
    return field == null ? null : struct.get(field);
  }
}
