package org.outboxconnect.connect.internal.cdc.change;

import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Describes a table column: whether it is required, and what its default value is. Debezium puts
 * both properties into the column's Connect schema.
 *
 * <p>The relay can get an event from Debezium or from a query of a table. A converter with schemas
 * enabled writes the Connect schema into each record, including the record's key, and the bytes of
 * the key select the partition. If the schema depended on where the relay got an event, the events
 * of one aggregate could go to different partitions. The schema must therefore be the same for both
 * sources.
 *
 * @param defaultSql the SQL expression of the column's default, as PostgreSQL's catalog prints it
 * @param modifier the modifier of the column's type, such as the precision of a timestamp, or -1
 */
public record Column(boolean isRequired, @Nullable String defaultSql, int modifier) {

  private static final int MICROSECOND_DIGITS = 6;

  public Schema schema(ColumnType type) {
    SchemaBuilder schema = type.schema();
    if (!isRequired) {
      schema.optional();
    }
    Object value = defaultSql == null ? null : type.defaultOf(defaultSql);
    return (value == null ? schema : schema.defaultValue(fit(type, value))).build();
  }

  /** Gives a timestamp as many fractional digits as this column has, as Debezium does. */
  public Object fit(ColumnType type, Object value) {
    if (type != ColumnType.TIMESTAMPTZ || modifier < 0 || modifier >= MICROSECOND_DIGITS) {
      return value;
    }
    String fraction =
        modifier == 0 ? "\\.0{6}Z$" : "\\d{%d}Z$".formatted(MICROSECOND_DIGITS - modifier);
    return value.toString().replaceFirst(fraction, "Z");
  }
}
