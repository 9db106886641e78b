package org.outboxconnect.connect.internal.cdc.change;

import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Whether a column is required, and its default value. Debezium puts both into the column's Connect
 * schema. A converter with schemas enabled writes that schema into each record, including the
 * record's key, whose bytes select the partition. The schema must therefore be the same whether an
 * event comes from Debezium, from the direct reader (which decodes the WAL without Debezium) or
 * from a query of a table.
 *
 * @param defaultSql the default expression, as the catalog prints it
 */
public record Column(boolean isRequired, @Nullable String defaultSql) {

  public static final Column UNKNOWN = new Column(false, null);

  private static final Column REQUIRED = new Column(true, null);

  /**
   * The usual columns of an outbox table, by name. They are used when the real definition cannot be
   * looked up, because the table was renamed or dropped.
   */
  public static final Map<String, Column> OF_AN_OUTBOX =
      Map.of(
          "id", REQUIRED,
          "aggregate_type", REQUIRED,
          "aggregate_id", REQUIRED,
          "event_type", REQUIRED,
          "payload", REQUIRED,
          "headers", new Column(true, "'{}'::jsonb"),
          "created_at", new Column(true, "now()"),
          "position", REQUIRED);

  public Schema schema(ColumnType type) {
    SchemaBuilder schema = type.schema();
    if (!isRequired) {
      schema.optional();
    }
    Object value = defaultSql == null ? null : type.defaultOf(defaultSql);
    return (value == null ? schema : schema.defaultValue(value)).build();
  }
}
