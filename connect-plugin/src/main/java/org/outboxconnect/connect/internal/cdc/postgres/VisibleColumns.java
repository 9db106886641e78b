package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.RoutedColumns;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.postgresql.PGStatement;
import org.postgresql.jdbc.PgResultSet;

/**
 * The columns that the SMTs get of a row from an outbox table. These are the ones that the slot
 * would show, so that no record carries a column that the publication omits.
 *
 * @param types the columns' types, in the table's order
 * @param modifiers the modifiers of those types, which show when a column was altered
 */
record VisibleColumns(Map<String, ColumnType> types, Map<String, Integer> modifiers) {

  static final VisibleColumns NONE = new VisibleColumns(Map.of(), Map.of());

  private static final List<String> OF_AN_EVENT =
      List.of(
          "id",
          "aggregate_type",
          "aggregate_id",
          "event_type",
          "payload",
          "headers",
          "position",
          "transient");

  /**
   * Begins the transaction of a page. It forces the use of the index, because stale statistics
   * could make each page sort the whole backlog. The first query shows the table's types, and locks
   * it. Without that lock, {@code COPY} would find no rows in a table that was rewritten while it
   * waited.
   *
   * <p>The second query finds the published columns. PostgreSQL 14 has no column lists, and only
   * later versions can publish generated columns, so it reads those fields through JSON.
   */
  private static final String BEGIN =
      """
      BEGIN; SET LOCAL enable_seqscan = off; SET LOCAL enable_sort = off; SELECT * FROM %s LIMIT 0;
      SELECT attname, atttypmod, EXISTS (
        SELECT FROM pg_publication AS publication
        LEFT JOIN pg_publication_rel AS entry ON prpubid = publication.oid AND prrelid = attrelid
        WHERE pubname = ?::name AND CASE
          WHEN to_jsonb(entry) ->> 'prattrs' IS NOT NULL AND NOT puballtables THEN to_jsonb(entry) -> 'prattrs' @> to_jsonb(attnum)
          WHEN attgenerated <> '' AND attgenerated::text IS DISTINCT FROM to_jsonb(publication) ->> 'pubgencols' THEN false
          ELSE puballtables OR prrelid IS NOT NULL OR %s END)
      FROM pg_attribute WHERE attrelid = ?::regclass AND attnum > 0 AND NOT attisdropped\
      """;

  private static final String HAS_ITS_SCHEMA =
      "EXISTS (SELECT FROM pg_publication_namespace JOIN pg_class ON relnamespace = pnnspid WHERE pnpubid = publication.oid AND pg_class.oid = attrelid)";

  /**
   * Returns the columns that the connector's settings need. They are read even if the publication
   * lacks them, because the table takes the place of a broken publication.
   */
  static Set<String> neededBy(CdcConfig config) {
    Set<String> needed = new HashSet<>(OF_AN_EVENT);
    needed.addAll(RoutedColumns.names(config));
    if (new ConnectorModel(config.given())
        .transforms().stream()
            .anyMatch(smt -> Boolean.parseBoolean(smt.setting("created.at.header", "")))) {
      needed.add("created_at");
    }
    return needed;
  }

  /** Begins a transaction that locks the outbox, and returns its published and needed columns. */
  static VisibleColumns begin(
      CdcConnection database, OutboxName outbox, String publication, Set<String> needed)
      throws SQLException {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    Map<String, Integer> modifiers = new HashMap<>();
    String sql =
        BEGIN.formatted(outbox.quotedName(), database.major() >= 15 ? HAS_ITS_SCHEMA : "false");
    try (PreparedStatement statement = database.jdbc().prepareStatement(sql)) {
      // A statement that the server has prepared would fail after a column was added.
      statement.unwrap(PGStatement.class).setPrepareThreshold(0);
      statement.setString(1, publication);
      statement.setString(2, outbox.quotedName());
      boolean isQuery = statement.execute();
      while (!isQuery) {
        isQuery = statement.getMoreResults();
      }
      PgResultSet columns = statement.getResultSet().unwrap(PgResultSet.class);
      for (int i = 1; i <= columns.getMetaData().getColumnCount(); i++) {
        types.put(
            columns.getMetaData().getColumnLabel(i), ColumnType.withOid(columns.getColumnOID(i)));
      }
      statement.getMoreResults();
      ResultSet row = statement.getResultSet();
      while (row.next()) {
        if (row.getBoolean(3) || needed.contains(row.getString(1))) {
          modifiers.put(row.getString(1), row.getInt(2));
        }
      }
    }
    types.keySet().retainAll(modifiers.keySet());
    return new VisibleColumns(types, modifiers);
  }
}
