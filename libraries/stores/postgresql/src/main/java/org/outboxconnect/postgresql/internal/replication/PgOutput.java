package org.outboxconnect.postgresql.internal.replication;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;

/** Parses the messages of pgoutput, protocol version 1. */
public final class PgOutput {

  /**
   * The start of the year 2000, in microseconds since the Unix epoch. PostgreSQL counts its
   * timestamps from that moment.
   */
  public static final long POSTGRES_EPOCH_MICROS = 946_684_800_000_000L;

  /**
   * The settings of a replication connection. They determine how the server writes values as text.
   */
  public static final SessionSettings SESSION =
      SessionSettings.BASE.with("bytea_output", "hex").with("TimeZone", "UTC");

  /** A parsed pgoutput message. */
  public sealed interface Message {}

  /**
   * Marks the start of a transaction. The ID and the commit time together identify the transaction.
   */
  public record Begin(long transactionId, long commitMicros) implements Message {}

  /**
   * Marks the end of a transaction. {@code endLsn} is the LSN at which the transaction's commit
   * record ends.
   */
  public record Commit(long endLsn) implements Message {}

  /**
   * Describes a table. The server sends this message before the first insert into the table, and
   * again after the table's definition has changed.
   *
   * @param columnTypes the OID of each column's type, in the order of a row's values
   */
  public record Relation(int oid, String schema, String table, Map<String, Integer> columnTypes)
      implements Message {}

  /**
   * A new row. Its values are parsed only on demand, because most rows may belong to tables that
   * are not outboxes.
   */
  public record Insert(int relationOid, ByteBuffer row) implements Message {

    /** Returns the value of each column as text. An element is null if the column is SQL NULL. */
    public @Nullable String[] values() {
      ByteBuffer fields = row.duplicate();
      @Nullable String[] values = new String[fields.getShort()];
      for (int i = 0; i < values.length; i++) {
        byte kind = fields.get();
        if (kind == 't') {
          values[i] = text(fields, fields.getInt());
        } else if (kind != 'n') {
          throw new UnexpectedMessageException("a value of kind " + kind);
        }
      }
      return values;
    }
  }

  /** A message that the relay does not need: Update, Delete, Truncate, Type or Origin. */
  public record Ignored() implements Message {}

  /**
   * Thrown if the server sends an unknown kind of message, or a column value that is neither text
   * nor NULL.
   */
  public static final class UnexpectedMessageException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private UnexpectedMessageException(String what) {
      super(what);
    }
  }

  private PgOutput() {}

  /** Parses one message, and leaves the buffer's position unchanged. */
  public static Message parse(ByteBuffer message) {
    ByteBuffer fields = message.duplicate();
    byte kind = fields.get();
    return switch (kind) {
      case 'B' -> begin(fields);
      case 'C' -> commit(fields);
      case 'R' -> relation(fields);
      case 'I' -> insert(fields);
      case 'U', 'D', 'T', 'Y', 'O' -> new Ignored();
      default -> throw new UnexpectedMessageException("a message of kind " + kind);
    };
  }

  /** Formats an LSN as PostgreSQL does. */
  public static String lsnText(long lsn) {
    return "%X/%X".formatted(lsn >>> 32, lsn & 0xFFFF_FFFFL);
  }

  private static Begin begin(ByteBuffer fields) {
    fields.getLong(); // Skip the LSN at which the commit record starts.
    long micros = fields.getLong() + POSTGRES_EPOCH_MICROS;
    return new Begin(Integer.toUnsignedLong(fields.getInt()), micros);
  }

  private static Commit commit(ByteBuffer fields) {
    fields.get(); // Skip the flags.
    fields.getLong(); // Skip the LSN at which the commit record starts.
    return new Commit(fields.getLong());
  }

  private static Relation relation(ByteBuffer fields) {
    int oid = fields.getInt();
    String schema = name(fields);
    String table = name(fields);
    fields.get(); // Skip the table's replica identity.
    Map<String, Integer> types = new LinkedHashMap<>();
    for (int left = fields.getShort(); left > 0; left--) {
      fields.get(); // Skip the flag that says whether the column is part of the key.
      types.put(name(fields), fields.getInt());
      fields.getInt(); // Skip the column's type modifier.
    }
    return new Relation(oid, schema, table, types);
  }

  private static Insert insert(ByteBuffer fields) {
    int oid = fields.getInt();
    fields.get(); // Skip the byte 'N', which announces the new row.
    return new Insert(oid, fields);
  }

  /** Reads a string that ends with a zero byte. */
  private static String name(ByteBuffer fields) {
    int length = 0;
    while (fields.get(fields.position() + length) != 0) {
      length++;
    }
    String name = text(fields, length);
    fields.get();
    return name;
  }

  private static String text(ByteBuffer fields, int length) {
    int start = fields.position();
    fields.position(start + length);
    return new String(fields.array(), fields.arrayOffset() + start, length, UTF_8);
  }
}
