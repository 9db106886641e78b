package org.outboxconnect.connect.internal.cdc;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.smt.internal.wal.MessageTable;

/** Decodes the inserts and logical decoding messages of pgoutput, protocol version 1. */
final class PgOutput {

  private final CdcConfig config;
  private final CdcConnection database;
  private final ChangeEvents events;
  private final Position.Origin origin;
  private final Map<Integer, ChangeEvents.Table> tables = new HashMap<>();
  private Position.Transaction transaction = new Position.Transaction(0, 0, 0);
  private Position position = Position.NONE;

  PgOutput(CdcConfig config, CdcConnection database, Position.Origin origin) {
    this.database = database;
    this.config = config;
    this.events = new ChangeEvents(config);
    this.origin = origin;
  }

  /**
   * Returns null unless the message is an insert, or a logical decoding message for an outbox.
   *
   * @param lsn from the message's frame
   */
  @Nullable SourceRecord decode(ByteBuffer message, long lsn) throws SQLException {
    byte kind = message.get();
    switch (kind) {
      case 'I' -> {
        return insert(message, lsn);
      }
      case 'M' -> {
        return logicalMessage(message);
      }
      case 'B' -> begin(message);
      case 'C' -> commit(message);
      case 'R' -> tables.put(message.getInt(), relation(message));
      case 'U', 'D', 'T', 'Y', 'O' -> {} // update, delete, truncate, type, origin
      default -> throw unexpected("a message of kind " + kind);
    }
    return null;
  }

  /** Stands for the message that begins a transaction. */
  void begin(Position.Transaction next) {
    transaction = next;
  }

  private void begin(ByteBuffer message) {
    message.getLong(); // where the commit record starts
    long micros = message.getLong() + Slot.POSTGRES_EPOCH_MICROS;
    long id = Integer.toUnsignedLong(message.getInt());
    transaction = new Position.Transaction(id, micros, transaction.previousCommit());
  }

  private void commit(ByteBuffer message) {
    message.get(); // flags
    message.getLong(); // where the commit record starts
    transaction = new Position.Transaction(0, 0, message.getLong());
  }

  private ChangeEvents.Table relation(ByteBuffer message) throws SQLException {
    String schema = name(message);
    String table = name(message);
    message.get(); // replica identity
    Map<String, ColumnType> columns = new LinkedHashMap<>();
    for (int left = message.getShort(); left > 0; left--) {
      message.get(); // whether it is part of the key
      columns.put(name(message), ColumnType.withOid(message.getInt()));
      message.getInt(); // type modifier
    }
    DirectSettings.requireConvertible(config, schema + "." + table, columns);
    boolean hasEvents = columns.containsKey("aggregate_type");
    return events.table(
        schema, table, columns, hasEvents ? Column.of(database, schema, table) : Map.of());
  }

  private SourceRecord insert(ByteBuffer message, long lsn) {
    ChangeEvents.Table table = tables.get(message.getInt());
    message.get(); // a new row
    if (table == null || message.getShort() != table.types().size()) {
      throw unexpected("an insert that matches no definition of its table");
    }
    Object[] values = new Object[table.types().size()];
    for (int i = 0; i < values.length; i++) {
      byte kind = message.get();
      if (kind == 't') {
        values[i] = table.types().get(i).parse(text(message, message.getInt()));
      } else if (kind != 'n') {
        throw unexpected("a value of kind " + kind);
      }
    }
    position = position.next(transaction, lsn, Position.INSERT, origin);
    return events.insert(table, values, position);
  }

  private @Nullable SourceRecord logicalMessage(ByteBuffer message) {
    boolean isTransactional = (message.get() & 1) != 0;
    long lsn = message.getLong();
    if (!isTransactional) { // it comes between transactions, in the order of the WAL
      transaction = new Position.Transaction(0, 0, lsn);
    }
    String prefix = name(message);
    if (!MessageTable.isMeantBy(prefix)) {
      return null;
    }
    byte[] content = new byte[message.getInt()];
    message.get(content);

    position = position.next(transaction, lsn, Position.MESSAGE, origin);
    return events.message(prefix, content, position);
  }

  /** Reads a text that ends with a zero byte. */
  private static String name(ByteBuffer message) {
    int length = 0;
    while (message.get(message.position() + length) != 0) {
      length++;
    }
    String name = text(message, length);
    message.get();
    return name;
  }

  private static String text(ByteBuffer message, int length) {
    int start = message.position();
    message.position(start + length);
    return new String(
        message.array(), message.arrayOffset() + start, length, StandardCharsets.UTF_8);
  }

  private static ConnectException unexpected(String what) {
    return new ConnectException(
        "The direct reader cannot decode %s. No event is lost. [Hint: set reader=debezium, and report this]"
            .formatted(what));
  }
}
