package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.jspecify.annotations.Nullable;

/**
 * What Debezium puts into a column's schema besides its type. A converter with schemas writes it
 * into each record, and the key's bytes select the partition, so every route must agree on it.
 *
 * @param defaultSql the default expression, as the catalog prints it
 */
record Column(boolean isRequired, @Nullable String defaultSql) {

  static final Column UNKNOWN = new Column(false, null);

  private static final Column REQUIRED = new Column(true, null);

  /** Stands in for the definition of an outbox that was renamed or dropped. */
  static final Map<String, Column> OF_AN_OUTBOX =
      Map.of(
          "id", REQUIRED,
          "aggregate_type", REQUIRED,
          "aggregate_id", REQUIRED,
          "event_type", REQUIRED,
          "payload", REQUIRED,
          "headers", new Column(true, "'{}'::jsonb"),
          "created_at", new Column(true, "now()"),
          "position", REQUIRED);

  /** By the table's name, like Debezium. */
  private static final String OF_TABLE =
      """
      SELECT attname, attnotnull, pg_get_expr(adbin, adrelid)
      FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attnum > 0 AND NOT attisdropped AND attrelid = (
        SELECT class.oid FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = relnamespace
        WHERE nspname = ?::name AND relname = ?::name)
      """;

  /** The columns of an outbox, by name. */
  static Map<String, Column> of(CdcConnection database, String schema, String table)
      throws SQLException {
    Map<String, Column> columns =
        database
            .query(
                OF_TABLE,
                row -> Map.entry(row.getString(1), new Column(row.getBoolean(2), row.getString(3))),
                schema,
                table)
            .stream()
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    return columns.getOrDefault("id", UNKNOWN).isRequired ? columns : OF_AN_OUTBOX;
  }

  Schema schema(ColumnType type) {
    SchemaBuilder schema = type.schema();
    if (!isRequired) {
      schema.optional();
    }
    Object value = defaultSql == null ? null : type.defaultOf(defaultSql);
    return (value == null ? schema : schema.defaultValue(value)).build();
  }
}
