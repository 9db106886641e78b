package org.outboxconnect.smt.internal.row;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.row.Column;

/**
 * Reads the parts of Debezium's change events for one table: the operation, the changed row and the
 * source. The table can be any table that Debezium captures, not only an outbox.
 *
 * <p>Debezium calls the schema of a change event the envelope. This class recognizes an envelope by
 * the schema's name and fields. It cannot use Debezium's classes for that, because Connect hides
 * those classes from any plugin that is not installed in Debezium's folder.
 */
final class CapturedTable {

  private static final String ENVELOPE_SUFFIX = ".Envelope";

  /**
   * The two columns that identify an outbox. The other outbox columns are deliberately not required
   * here. Suppose that the publication's column list omits one of those other columns. The table
   * still counts as an outbox, so its events fail with an error that names the missing column. If
   * the table did not count as an outbox, its events would go to Debezium's topic for the table,
   * where no consumer expects them, and the task would stay RUNNING.
   */
  private static final List<String> SIGNATURE = List.of("aggregate_type", "aggregate_id");

  private final Field operation;
  private final Field after;
  private final @Nullable Field source;
  private final boolean outbox;
  private final Map<Column, Field> columns = new EnumMap<>(Column.class);

  private CapturedTable(Field operation, Field after, @Nullable Field source) {
    this.operation = operation;
    this.after = after;
    this.source = source;
    this.outbox = isOutboxRow(after.schema());
    if (after.schema().type() != Schema.Type.STRUCT) {
      return; // The field "after" is not a row, so there are no columns to look up.
    }
    for (Column column : Column.values()) {
      Field field = after.schema().field(column.toString());
      if (field != null) {
        columns.put(column, field);
      }
    }
  }

  /**
   * Returns the table that this schema describes; empty unless it is the schema of a change event.
   */
  static Optional<CapturedTable> of(Schema schema) {
    if (schema.name() == null || !schema.name().endsWith(ENVELOPE_SUFFIX)) {
      return Optional.empty();
    }
    Field operation = schema.field("op");
    Field after = schema.field("after");
    if (operation == null || after == null) {
      return Optional.empty();
    }
    return Optional.of(new CapturedTable(operation, after, schema.field("source")));
  }

  static boolean isOutboxRow(Schema row) {
    return row.type() == Schema.Type.STRUCT
        && SIGNATURE.stream().allMatch(column -> row.field(column) != null);
  }

  /** Whether the table has the two columns that identify an outbox. */
  boolean isOutbox() {
    return outbox;
  }

  /**
   * Returns Debezium's code for the operation, such as {@code c} for an insert, or the string
   * "null" if the change has no code.
   */
  String operationOf(Struct change) {
    return String.valueOf(change.get(operation));
  }

  /**
   * Returns the row as it is after the change, or null if the change event has no such row, as for
   * a delete.
   */
  @Nullable Struct rowOf(Struct change) {
    return change.get(after) instanceof Struct row ? row : null;
  }

  /**
   * A field of the change's {@code source} as text, such as schema, table or lsn; null if it is
   * missing.
   */
  @Nullable String sourceOf(Struct change, String name) {
    if (source == null
        || !(change.get(source) instanceof Struct origin)
        || origin.schema().field(name) == null) {
      return null;
    }
    Object value = origin.get(name);
    return value == null ? null : value.toString();
  }

  /** Returns the table's name in the form {@code schema.table}, for error and log messages. */
  String nameIn(Struct change) {
    return sourceOf(change, "schema") + "." + sourceOf(change, "table");
  }

  /**
   * Creates the error for a change event whose table is not an outbox. The error message lists the
   * names of the table's columns, but never their values.
   */
  DataException foreign(Struct change) {
    List<String> columns =
        after.schema().type() == Schema.Type.STRUCT
            ? after.schema().fields().stream().map(Field::name).toList()
            : List.of();
    return new DataException(
        ("Table [%s] is not an outbox table (operation [%s], LSN [%s]): expected columns %s,"
                + " found columns %s. [Hint: exclude the table with table.include.list or table.exclude.list, and remove it from the"
                + " publication; if it is an outbox with other columns, adopt it with outbox_adopt]")
            .formatted(
                nameIn(change), operationOf(change), sourceOf(change, "lsn"), SIGNATURE, columns));
  }

  /** The column's field; null if the table, or the publication, lacks the column. */
  @Nullable Field column(Column column) {
    return columns.get(column);
  }
}
