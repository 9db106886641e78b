package org.outboxconnect.connect.internal.cdc;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/** A connector's settings and an event, without a server. */
final class SampleOutbox {

  static final String EVENT_ID = new UUID(1, 1).toString();

  private SampleOutbox() {}

  /** The required settings of a connector, with these additions. */
  static CdcConfig config(Map<String, String> more) {
    Map<String, String> settings = new HashMap<>();
    settings.put("database.hostname", "127.0.0.1");
    settings.put("database.dbname", "shop");
    settings.put("database.user", "relay");
    settings.put("topic.prefix", "outbox");
    settings.putAll(more);
    return new CdcConfig(settings);
  }

  static SourceRecord event() {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    Map<String, Column> columns = new HashMap<>();
    for (String column :
        List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers")) {
      types.put(column, ColumnType.TEXT);
      columns.put(column, new Column(true, null, -1));
    }
    ChangeEvents events = new ChangeEvents(config(Map.of()));
    return events.storedRow(
        events.table("public", "outbox", types, columns),
        new Object[] {EVENT_ID, "order", "a", "Placed", "1", "{}"},
        new RowKey(1, 1, EVENT_ID));
  }
}
