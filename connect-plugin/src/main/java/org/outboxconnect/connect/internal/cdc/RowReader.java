package org.outboxconnect.connect.internal.cdc;

import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Reads fallback rows as change events. */
final class RowReader {

  private record Definition(
      Flag.Table table, List<String> names, List<ColumnType> types, Map<String, Column> columns) {}

  private final CdcConnection database;
  private final ChangeEvents events;
  private final Map<Definition, ChangeEvents.Table> tables = new HashMap<>();

  RowReader(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.events = new ChangeEvents(config);
  }

  /** Returns the record of each flagged row that is still unpublished. */
  Map<Flag, SourceRecord> read(Flag.Table table, List<Flag> flags, Position previous)
      throws SQLException {
    Map<String, Column> columns = Column.of(database, table.schema(), table.name());
    Map<Flag, SourceRecord> records = new HashMap<>();
    for (SourceRecord change :
        database.query(
            "SELECT * FROM %s WHERE id = ANY (?::uuid[]) AND published_at IS NULL"
                .formatted(table.quotedName()),
            row -> change(row, table, columns, previous),
            (Object) flags.stream().map(Flag::id).toArray(String[]::new))) {
      Struct row = ((Struct) change.value()).getStruct("after");
      for (Flag flag : flags) {
        if (flag.id().equals(row.get("id")) && flag.position() == row.getInt64("position")) {
          records.put(flag, new Flag.FlaggedRecord(change, flag));
        }
      }
    }
    return records;
  }

  private SourceRecord change(
      ResultSet row, Flag.Table table, Map<String, Column> columns, Position previous)
      throws SQLException {
    ResultSetMetaData metadata = row.getMetaData();
    Map<String, ColumnType> types = new LinkedHashMap<>();
    @Nullable Object[] values = new Object[metadata.getColumnCount()];
    for (int i = 1; i <= values.length; i++) {
      ColumnType type = ColumnType.withName(metadata.getColumnTypeName(i));
      types.put(metadata.getColumnName(i), type);
      values[i - 1] = type.read(row, i);
    }
    Definition definition =
        new Definition(table, List.copyOf(types.keySet()), List.copyOf(types.values()), columns);
    return events.fallbackRow(
        tables.computeIfAbsent(
            definition, same -> events.table(table.schema(), table.name(), types, columns)),
        values,
        previous);
  }
}
