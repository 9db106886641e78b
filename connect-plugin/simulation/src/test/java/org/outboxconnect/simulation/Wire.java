package org.outboxconnect.simulation;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/** Creates the records of rows, and the change events that Debezium makes of the slot's inserts. */
final class Wire {
  private static final RowKey NO_ROW = new RowKey(0, 0, "");

  private final ChangeEvents events;
  private final Map<Long, ChangeEvents.Table> outboxes = new HashMap<>();

  /** The outboxes in a publication whose column lists lack the payload. */
  private final Map<Long, ChangeEvents.Table> partialOutboxes = new HashMap<>();

  private final ChangeEvents.Table heartbeats;

  Wire(CdcConfig config) {
    events = new ChangeEvents(config);
    Map<String, ColumnType> types = new LinkedHashMap<>();
    types.put("id", ColumnType.UUID);
    types.put("aggregate_type", ColumnType.TEXT);
    types.put("position", ColumnType.BIGINT);
    describe(types, partialOutboxes);
    types.put("aggregate_id", ColumnType.TEXT);
    types.put("event_type", ColumnType.TEXT);
    types.put("payload", ColumnType.JSON);
    types.put("headers", ColumnType.JSON);
    types.put("transient", ColumnType.BOOLEAN);
    describe(types, outboxes);
    heartbeats = table("outbox_heartbeat", Map.of("id", ColumnType.UUID));
  }

  private void describe(Map<String, ColumnType> types, Map<Long, ChangeEvents.Table> tables) {
    MemoryServer.OUTBOXES.forEach(outbox -> tables.put(outbox.oid(), table(outbox.name(), types)));
  }

  private ChangeEvents.Table table(String name, Map<String, ColumnType> types) {
    Map<String, Column> columns = new HashMap<>();
    types.keySet().forEach(column -> columns.put(column, new Column(true, null, -1)));
    return events.table("public", name, types, columns);
  }

  /** Names rows in the steps of a simulation, by their outboxes and positions. */
  static List<String> namesOf(List<RowKey> rows) {
    return rows.stream().map(key -> key.outbox() + ":" + key.position()).toList();
  }

  static Object column(SourceRecord record, String name) {
    return ChangeInspector.field(ChangeInspector.field(record.value(), "after"), name);
  }

  static boolean isFromStream(SourceRecord record) {
    return ChangeInspector.field(ChangeInspector.field(record.value(), "source"), "lsn") != null;
  }

  CdcEvent eventOf(RowKey key, Tables.OutboxRow row) {
    Object[] values = columnsOf(row.event(), row.firstPosition(), row.payload());
    return events.storedRow(outboxes.get(key.outbox()), values, key);
  }

  private static Object[] columnsOf(Event event, long position, Event.Payload payload) {
    return new Object[] {
      event.rowId(),
      event.aggregateType(),
      position,
      event.aggregateId(),
      event.eventType(),
      payload.json,
      "{}",
      false
    };
  }

  SourceRecord insert(MemoryServer.Change change) {
    Event event = change.event();
    if (event == null) {
      return insert(change, heartbeats, new Object[] {Event.idOf(0)});
    }
    Object[] values = columnsOf(event, change.position(), event.payload());
    return change.publication() == MemoryServer.Publication.EVERYTHING
        ? insert(change, outboxes.get(event.outbox()), values)
        : insert(change, partialOutboxes.get(event.outbox()), Arrays.copyOf(values, 3));
  }

  private SourceRecord insert(MemoryServer.Change change, ChangeEvents.Table of, Object[] values) {
    SourceRecord row = events.storedRow(of, values, NO_ROW);
    ((Struct) row.value()).getStruct("source").put("lsn", change.lsn());
    Position position = Position.of(Map.of("lsn", change.lsn()));
    return new SourceRecord(
        row.sourcePartition(), position, row.topic(), row.valueSchema(), row.value());
  }
}
