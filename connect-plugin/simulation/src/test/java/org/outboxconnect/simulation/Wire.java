package org.outboxconnect.simulation;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Position;

/** Creates the change events that Debezium makes of the slot's inserts. */
final class Wire {

  /** A table as the publication shows it. */
  enum Relation {
    OUTBOX,
    /** The outbox in a publication whose column list lacks the payload. */
    PARTIAL_OUTBOX,
    HEARTBEATS
  }

  private final ChangeEvents events;
  private final ChangeEvents.Table outbox;
  private final ChangeEvents.Table partialOutbox;
  private final ChangeEvents.Table heartbeats;

  Wire(ChangeEvents events) {
    this.events = events;
    outbox = outbox(events);
    Map<String, ColumnType> partial = outboxTypes();
    partial.keySet().retainAll(List.of("id", "aggregate_type", "position"));
    partialOutbox = events.table("public", "outbox", partial, Column.OF_AN_OUTBOX);
    heartbeats =
        events.table("public", "outbox_heartbeat", Map.of("slot_name", ColumnType.TEXT), Map.of());
  }

  /** The outbox as the relay describes it when it reads rows from the table. */
  static ChangeEvents.Table outbox(ChangeEvents events) {
    return events.table("public", "outbox", outboxTypes(), Column.OF_AN_OUTBOX);
  }

  private static Map<String, ColumnType> outboxTypes() {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    types.put("id", ColumnType.UUID);
    types.put("aggregate_type", ColumnType.TEXT);
    types.put("aggregate_id", ColumnType.TEXT);
    types.put("event_type", ColumnType.TEXT);
    types.put("payload", ColumnType.JSON);
    types.put("headers", ColumnType.JSON);
    types.put("position", ColumnType.BIGINT);
    types.put("transient", ColumnType.BOOLEAN);
    return types;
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

  SourceRecord insert(MemoryServer.Change change, Position position) {
    Event event = change.event();
    return switch (change.relation()) {
      case OUTBOX -> insert(outbox, position, columnsOf(event));
      case PARTIAL_OUTBOX ->
          insert(
              partialOutbox, position, event.rowId(), event.aggregateType(), (long) event.number());
      case HEARTBEATS -> insert(heartbeats, position, "outbox");
    };
  }

  private SourceRecord insert(ChangeEvents.Table table, Position position, Object... values) {
    SourceRecord row = events.storedRow(table, values, position, CdcEvent.Source.TABLE);
    ((Struct) row.value())
        .getStruct("source")
        .put("ts_ms", position.commitMicros() / 1_000)
        .put("lsn", position.lsn())
        .put("txId", position.transactionId());
    return new SourceRecord(
        row.sourcePartition(), position, row.topic(), row.valueSchema(), row.value());
  }
}
