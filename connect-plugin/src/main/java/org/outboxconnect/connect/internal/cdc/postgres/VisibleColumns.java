package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RoutedColumns;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/**
 * The columns that the SMTs get of a row from an outbox table. These are the ones that the slot
 * would show, so that no record carries a column that the publication omits. The columns that the
 * connector needs are included anyway, because the table takes the place of a broken publication.
 *
 * @param types the columns' types, in the table's order
 * @param version the value of {@link #VERSION} before the columns were read
 */
record VisibleColumns(
    Map<String, ColumnType> types, Map<String, Column> definitions, String version) {

  /**
   * An expression that changes with a table's columns and publications. It takes the table's OID.
   */
  static final String VERSION =
      """
      concat((SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = %1$d), ' ',
             (SELECT sum(oid::bigint) FROM pg_publication_rel WHERE prrelid = %1$d))\
      """;

  /**
   * Like Debezium, the query ignores the default of a column whose type is a domain. PostgreSQL 14
   * has no column lists, and only later versions can publish generated columns, so it reads those
   * fields through JSON.
   */
  private static final String COLUMNS =
      """
      SELECT attname, coalesce(nullif(typbasetype, 0), atttypid)::int, attnotnull,
        CASE WHEN typtype <> 'd' THEN pg_get_expr(adbin, adrelid) END, greatest(atttypmod, typtypmod)
      FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attrelid = ?::oid AND attnum > 0 AND NOT attisdropped AND (attname = ANY (?::text[]) OR EXISTS (
        SELECT FROM pg_publication AS publication
        LEFT JOIN pg_publication_rel AS entry ON prpubid = publication.oid AND prrelid = attrelid
        WHERE pubname = ?::name AND CASE
          WHEN to_jsonb(entry) ->> 'prattrs' IS NOT NULL AND NOT puballtables THEN to_jsonb(entry) -> 'prattrs' @> to_jsonb(attnum)
          WHEN attgenerated <> '' AND attgenerated::text IS DISTINCT FROM to_jsonb(publication) ->> 'pubgencols' THEN false
          ELSE puballtables OR prrelid IS NOT NULL OR %s END))
      ORDER BY attnum
      """;

  private static final String HAS_ITS_SCHEMA =
      "EXISTS (SELECT FROM pg_publication_namespace JOIN pg_class ON relnamespace = pnnspid WHERE pnpubid = publication.oid AND pg_class.oid = attrelid)";

  private record Found(String name, ColumnType type, Column definition) {}

  static VisibleColumns read(CdcConnection database, Outbox outbox, CdcConfig config)
      throws SQLException {
    String version =
        database.one("SELECT " + VERSION.formatted(outbox.oid()), row -> row.getString(1));
    VisibleColumns visible = new VisibleColumns(new LinkedHashMap<>(), new HashMap<>(), version);
    for (Found found :
        database.query(
            COLUMNS.formatted(database.major() >= 15 ? HAS_ITS_SCHEMA : "false"),
            row ->
                new Found(
                    row.getString(1),
                    ColumnType.withOid(row.getInt(2)),
                    new Column(row.getBoolean(3), row.getString(4), row.getInt(5))),
            outbox.oid(),
            RoutedColumns.neededBy(config).toArray(String[]::new),
            config.publication())) {
      visible.types.put(found.name, found.type);
      visible.definitions.put(found.name, found.definition);
    }
    return visible;
  }
}
