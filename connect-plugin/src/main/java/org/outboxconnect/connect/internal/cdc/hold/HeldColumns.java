package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * Converts between a change event and the columns that {@code outbox_held} stores for it. A change
 * event is a record in Debezium's format, which describes a row that was inserted into the outbox.
 * The table {@code outbox_held} stores the events that the relay cannot send yet.
 */
final class HeldColumns {

  private static final int MAX_CACHED = 1_000;

  private record Layout(List<String> names, List<String> types) {}

  private record Definition(String schema, String table, Layout layout, List<Schema> others) {}

  private final Catalog catalog;
  private final ChangeEvents events;
  private final IdentityHashMap<Schema, Layout> layouts = new IdentityHashMap<>();
  private final Map<Definition, ChangeEvents.Table> tables = new HashMap<>();

  HeldColumns(Catalog catalog, CdcConfig config) {
    this.catalog = catalog;
    this.events = new ChangeEvents(config);
  }

  HeldStore.Columns of(Struct row) {
    if (layouts.size() > MAX_CACHED) {
      layouts.clear();
    }
    Layout layout = layouts.computeIfAbsent(row.schema(), HeldColumns::layoutOf);
    List<@Nullable String> texts = new ArrayList<>();
    for (Field field : row.schema().fields()) {
      Object value = row.getWithoutDefault(field.name());
      if (layout.types.get(field.index()).equals(ColumnType.OTHER.name())) {
        texts.add(OtherTypes.text(field.schema(), value));
      } else {
        texts.add(value == null ? null : ColumnType.textOf(value));
      }
    }
    return new HeldStore.Columns(layout.names, layout.types, texts);
  }

  private static Layout layoutOf(Schema row) {
    return new Layout(
        row.fields().stream().map(Field::name).toList(),
        row.fields().stream().map(field -> ColumnType.of(field.schema()).name()).toList());
  }

  /**
   * Rebuilds an event from the columns that are stored in {@code outbox_held}. A record's offset is
   * normally its position in the slot's stream. The rebuilt event is not read from the slot, so it
   * has no such position. Its offset is therefore {@code previous}, the position of the previous
   * record.
   */
  CdcEvent event(String schema, String table, HeldStore.Columns row, Position previous)
      throws SQLException {
    @Nullable Object[] values = new Object[row.names().size()];
    List<Schema> others = new ArrayList<>();
    for (int i = 0; i < values.length; i++) {
      ColumnType type = ColumnType.valueOf(row.types().get(i));
      String text = row.texts().get(i);
      if (type == ColumnType.OTHER) {
        SchemaAndValue other = OtherTypes.parse(requireNonNull(text));
        others.add(other.schema());
        values[i] = other.value();
      } else {
        values[i] = text == null ? null : type.parse(text);
      }
    }
    return events.storedRow(
        table(new Definition(schema, table, new Layout(row.names(), row.types()), others)),
        values,
        previous,
        CdcEvent.Source.HELD);
  }

  private ChangeEvents.Table table(Definition definition) throws SQLException {
    ChangeEvents.Table known = tables.get(definition);
    if (known == null) {
      Map<String, Column> columns = catalog.columns(definition.schema, definition.table);
      Map<String, Schema> fields = new LinkedHashMap<>();
      var others = definition.others.iterator();
      for (String name : definition.layout.names) {
        ColumnType type = ColumnType.valueOf(definition.layout.types.get(fields.size()));
        fields.put(
            name,
            type == ColumnType.OTHER
                ? others.next()
                : columns.getOrDefault(name, Column.UNKNOWN).schema(type));
      }
      known = events.table(definition.schema, definition.table, List.of(), fields);
      tables.put(definition, known);
    }
    return known;
  }

  /**
   * Converts a value to JSON text and back. The text includes the value's Connect schema. This
   * class is needed because a user can add a column to the outbox table, and that column can have a
   * type that only Debezium can convert.
   */
  private static final class OtherTypes {

    private static final JsonConverter JSON = new JsonConverter();

    static {
      JSON.configure(Map.of("replace.null.with.default", false), false);
    }

    static String text(Schema schema, @Nullable Object value) {
      return new String(JSON.fromConnectData("", schema, value), StandardCharsets.UTF_8);
    }

    static SchemaAndValue parse(String text) {
      return JSON.toConnectData("", text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
