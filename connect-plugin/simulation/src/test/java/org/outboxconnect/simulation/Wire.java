package org.outboxconnect.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/** Writes the messages of pgoutput, so that the simulation includes the real decoder. */
final class Wire {

  private static final int OUTBOX_OID = 1;
  private static final int HEARTBEAT_OID = 2;
  private static final int PARTIAL_OID = 3;
  private static final int BOOLEAN = 16;
  private static final int BIGINT = 20;
  private static final int TEXT = 25;
  private static final int UUID_TYPE = 2950;
  private static final int JSONB = 3802;

  static final byte[] OUTBOX =
      relation(OUTBOX_OID, "outbox", 8)
          .column("id", UUID_TYPE)
          .column("aggregate_type", TEXT)
          .column("aggregate_id", TEXT)
          .column("event_type", TEXT)
          .column("payload", JSONB)
          .column("headers", JSONB)
          .column("position", BIGINT)
          .column("transient", BOOLEAN)
          .bytes();

  /** The outbox in a publication whose column list lacks the payload. */
  static final byte[] PARTIAL_OUTBOX =
      relation(PARTIAL_OID, "outbox", 3)
          .column("id", UUID_TYPE)
          .column("aggregate_type", TEXT)
          .column("position", BIGINT)
          .bytes();

  static final byte[] HEARTBEATS =
      relation(HEARTBEAT_OID, "outbox_heartbeat", 1).column("slot_name", TEXT).bytes();

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  private Wire(char kind) {
    out.write(kind);
  }

  static byte[] begin(long transactionId, long micros) {
    return new Wire('B')
        .number(0, 8)
        .number(micros - PgOutput.POSTGRES_EPOCH_MICROS, 8)
        .number(transactionId, 4)
        .bytes();
  }

  static byte[] commit(long endLsn) {
    return new Wire('C').number(0, 1).number(0, 8).number(endLsn, 8).number(0, 8).bytes();
  }

  static byte[] heartbeat() {
    return insert(HEARTBEAT_OID, "outbox");
  }

  static Object[] columnsOf(Event event) {
    return new Object[] {
      event.rowId(),
      event.aggregateType(),
      event.aggregateId(),
      "Changed",
      event.payload().json,
      "{}",
      (long) event.number(),
      event.mode() == Event.Mode.TRANSIENT
    };
  }

  static byte[] row(Event event) {
    return insert(
        OUTBOX_OID, Stream.of(columnsOf(event)).map(ColumnType::textOf).toArray(String[]::new));
  }

  static byte[] partialRow(Event event) {
    return insert(
        PARTIAL_OID, event.rowId(), event.aggregateType(), Integer.toString(event.number()));
  }

  /** The outbox as the relay describes it when it reads rows from the table. */
  static ChangeEvents.Table outbox(ChangeEvents events) {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    ((PgOutput.Relation) PgOutput.parse(ByteBuffer.wrap(OUTBOX)))
        .columnTypes()
        .forEach((name, oid) -> types.put(name, ColumnType.withOid(oid)));
    return events.table("public", "outbox", types, Column.OF_AN_OUTBOX);
  }

  private static byte[] insert(int relation, String... values) {
    Wire insert = new Wire('I').number(relation, 4).number('N', 1).number(values.length, 2);
    for (String value : values) {
      insert.number('t', 1).sized(value);
    }
    return insert.bytes();
  }

  private static Wire relation(int oid, String table, int columns) {
    return new Wire('R')
        .number(oid, 4)
        .name("public")
        .name(table)
        .number('d', 1)
        .number(columns, 2);
  }

  private Wire column(String name, int type) {
    return number(0, 1).name(name).number(type, 4).number(-1, 4);
  }

  private Wire number(long value, int bytes) {
    for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
      out.write((int) (value >> shift));
    }
    return this;
  }

  private Wire name(String text) {
    out.writeBytes(text.getBytes(UTF_8));
    return number(0, 1);
  }

  private Wire sized(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    number(bytes.length, 4).out.writeBytes(bytes);
    return this;
  }

  private byte[] bytes() {
    return out.toByteArray();
  }
}
