package org.outboxconnect.connect.internal.cdc.change;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/** The values of a row that the relay has read itself, in the order of its table's columns. */
final class StoredRow implements OutboxRow {

  /** Where a table has the columns of an event. It spares each row the search by name. */
  static final class Layout {
    private final int[] places;

    /**
     * Whether the table has all these columns, with a UUID as its ID, and text in the others. Only
     * {@code created_at} may be missing, because the usual publication omits it.
     */
    final boolean isStandard;

    Layout(Schema row) {
      List<@Nullable Field> fields =
          Stream.of(Column.values())
              .<@Nullable Field>map(each -> row.field(each.toString()))
              .toList();
      this.places = fields.stream().mapToInt(Layout::placeOf).toArray();
      this.isStandard =
          Stream.of(Column.values()).allMatch(each -> isUsable(each, row.field(each.toString())))
              && ColumnType.of(row.field("id").schema()) == ColumnType.UUID;
    }

    private static int placeOf(@Nullable Field field) {
      return field == null ? -1 : field.index();
    }

    private static boolean isUsable(Column column, @Nullable Field field) {
      return field == null
          ? column == Column.CREATED_AT
          : field.schema().type() == Schema.Type.STRING;
    }
  }

  private final ChangeEvents.Table table;
  private final @Nullable Object[] values;

  /**
   * Every method except {@link #toStruct} needs a {@linkplain Layout#isStandard standard} table.
   */
  StoredRow(ChangeEvents.Table table, @Nullable Object[] values) {
    this.table = table;
    this.values = values;
  }

  ChangeEvents.Table table() {
    return table;
  }

  /** Returns the row as Debezium's change event has it. */
  Struct toStruct() {
    Schema schema = table.envelope().field("after").schema();
    List<Field> columns = schema.fields();
    Struct row = new CheckedStruct(schema);
    for (int i = 0; i < values.length; i++) {
      if (values[i] != null) {
        row.put(columns.get(i), values[i]);
      }
    }
    return row;
  }

  boolean hasNull() {
    for (int place : table.layout().places) {
      if (place >= 0 && values[place] == null) {
        return true;
      }
    }
    return false;
  }

  /** Returns the columns as the packaged SMTs use them. */
  EventColumns columns() {
    String type = text(Column.AGGREGATE_TYPE);
    String aggregate = text(Column.AGGREGATE_ID);
    return new EventColumns(
        id(),
        type,
        aggregate,
        text(Column.EVENT_TYPE),
        text(Column.PAYLOAD),
        text(Column.HEADERS),
        aggregate,
        type);
  }

  @Override
  @SuppressWarnings("EnumOrdinal") // The array is built from Column.values().
  public @Nullable String nullableText(Column column) {
    int place = table.layout().places[column.ordinal()];
    return place < 0 ? null : (String) values[place];
  }

  @Override
  public @Nullable String textIfAny(Column column) {
    return nullableText(column);
  }

  @Override
  public String id() {
    return text(Column.ID);
  }

  @Override
  public String topic() {
    return table.topic();
  }

  @Override
  public String toString() {
    return "event [%s] of table [%s]".formatted(id(), table.outbox());
  }
}
