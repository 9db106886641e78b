package org.outboxconnect.smt.internal.row;

import java.util.Objects;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/** An outbox row whose insert was captured from the WAL. */
public final class CapturedRow implements OutboxRow {

  private static final int LONGEST_ID = 64; // in characters; a UUID has 36 characters

  private final CapturedTable table;
  private final Struct change;
  private final Struct row;
  private final String topic;

  CapturedRow(CapturedTable table, Struct change, Struct row, ConnectRecord<?> record) {
    this.table = table;
    this.change = change;
    this.row = row;
    this.topic = record.topic();
  }

  @Override
  public @Nullable String nullableText(Column column) {
    Field field = table.column(column);
    if (field == null) {
      throw missing(column);
    }
    Object value = value(field);
    if (value == null || value instanceof String) {
      return (String) value;
    }
    throw new DataException(
        "Column [%s] of %s has type [%s], expected a string. [Hint: compare the table with the outbox migration]"
            .formatted(column, this, field.schema().type()));
  }

  @Override
  public String text(Column column) {
    String text = nullableText(column);
    if (text == null) {
      throw new DataException(
          "Column [%s] of %s is NULL, expected a string. [Hint: declare the column NOT NULL]"
              .formatted(column, this));
    }
    return text;
  }

  @Override
  public @Nullable String textIfAny(Column column) {
    Field field = table.column(column);
    return field != null && value(field) instanceof String text ? text : null;
  }

  /**
   * Reads a column's value, and returns null for an SQL NULL even if the column has a DEFAULT.
   * {@code Struct.get} would return the default in that case. {@code Struct.getWithoutDefault}
   * returns null, but it takes the field's name, which costs a map lookup. This method therefore
   * calls the faster {@code get} first, and calls {@code getWithoutDefault} only if the result is
   * the object that the field's schema holds as its default.
   */
  @SuppressWarnings("ReferenceEquality") // An equal value can be one that the row really has.
  private @Nullable Object value(Field field) {
    Object value = row.get(field);
    return value != null && value == field.schema().defaultValue()
        ? row.getWithoutDefault(field.name())
        : value;
  }

  /**
   * Returns a copy of Debezium's change event in which the row's column {@code id} has the given
   * value.
   */
  public Struct changeWithId(String id) {
    return copyOf(change).put("after", copyOf(row).put(Column.ID.toString(), id));
  }

  private static Struct copyOf(Struct original) {
    Struct copy = new Struct(original.schema());
    for (Field field : original.schema().fields()) {
      Object value = original.getWithoutDefault(field.name());
      if (value != null) {
        copy.put(field, value);
      }
    }
    return copy;
  }

  private DataException missing(Column column) {
    return new DataException(
        ("%s has no column [%s], found columns %s."
                + " [Hint: add it to the column list of the publication, or to the table]")
            .formatted(this, column, row.schema().fields().stream().map(Field::name).toList()));
  }

  /** Names the event by its ID, table, topic and LSN, for error and log messages. */
  @Override
  public String toString() {
    return "event [%s] of table [%s.%s] on topic [%s] at LSN [%s]"
        .formatted(
            id(),
            Objects.toString(tableSchema(), "unknown"),
            Objects.toString(tableName(), "unknown"),
            topic,
            Objects.toString(logSequenceNumber(), "unknown"));
  }

  /**
   * Returns the event's ID for use in error and log messages. The result is "unknown" if the column
   * is missing, and "illegible" if the ID is long or unprintable.
   */
  @Override
  public String id() {
    Field field = table.column(Column.ID);
    if (field == null) {
      return "unknown";
    }
    String id = String.valueOf(value(field));
    return isLegible(id) ? id : "illegible";
  }

  /**
   * Whether the ID is short and printable. A table that lacks the constraints of the standard
   * outbox table can have IDs of any length and content, which must not flood a log.
   */
  private static boolean isLegible(String id) {
    return id.length() <= LONGEST_ID && id.chars().allMatch(c -> c > ' ' && c <= '~');
  }

  /** The topic that Debezium gave the change. */
  @Override
  public String topic() {
    return topic;
  }

  /** The table's schema; null if the change event does not have it. */
  public @Nullable String tableSchema() {
    return table.sourceOf(change, "schema");
  }

  /** The table's name; null if the change event does not have it. */
  public @Nullable String tableName() {
    return table.sourceOf(change, "table");
  }

  /** The change's LSN; null if the change event does not have it. */
  public @Nullable String logSequenceNumber() {
    return table.sourceOf(change, "lsn");
  }
}
