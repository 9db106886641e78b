package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;

/** Reads unpublished rows of an outbox table as change events. Only the task's thread uses it. */
final class PostgresRows {

  private static final int BYTES_PER_PAGE = 4 << 20;

  /**
   * Finds the first of the given rows that does not fit into a page. A page is a group of rows that
   * the relay reads in one query. The statement adds up the sizes of the rows, and returns the
   * number of the row at which the sum exceeds the page's byte limit. It measures each row's text
   * instead of its stored size, because a stored value can be compressed.
   */
  private static final String FIRST_ROW_BEYOND_PAGE =
      """
      SELECT number FROM (
        SELECT number, sum((SELECT sum(octet_length(event.*::text)) FROM %s AS event WHERE id = given.id))
          OVER (ORDER BY number ROWS UNBOUNDED PRECEDING) AS bytes
        FROM unnest(?::uuid[]) WITH ORDINALITY AS given (id, number)) AS sized
      WHERE bytes > ? LIMIT 1
      """;

  /**
   * Reads the unpublished rows with the given IDs, with one lookup per ID. {@code OFFSET 0} forces
   * that plan. Otherwise, PostgreSQL would read the whole index of the unpublished rows if the
   * table has no planner statistics.
   */
  private static final String UNPUBLISHED_ROWS =
      """
      SELECT event.* FROM unnest(?::uuid[]) AS given (id), LATERAL (SELECT * FROM %s WHERE id = given.id OFFSET 0) AS event
      WHERE event.published_at IS NULL
      """;

  private record Definition(
      OutboxName table, List<String> names, List<ColumnType> types, Map<String, Column> columns) {}

  private final CdcConnection database;
  private final Catalog catalog;
  private final ChangeEvents events;
  private final Map<Definition, ChangeEvents.Table> tables = new HashMap<>();

  PostgresRows(CdcConnection database, Catalog catalog, CdcConfig config) {
    this.database = database;
    this.catalog = catalog;
    this.events = new ChangeEvents(config);
  }

  /** Returns how many of the first rows fit into the heap together, which is at least one. */
  int fitting(OutboxName table, List<String> ids) throws SQLException {
    if (ids.size() <= FallbackStore.ROWS_OF_ANY_SIZE) {
      return ids.size();
    }
    List<Integer> beyond =
        database.query(
            FIRST_ROW_BEYOND_PAGE.formatted(table.quotedName()),
            row -> row.getInt(1),
            ids.toArray(String[]::new),
            BYTES_PER_PAGE);
    return beyond.isEmpty() ? ids.size() : Math.max(1, beyond.get(0) - 1);
  }

  /** Reads the unpublished rows with these IDs, in any order. Each record gets the given offset. */
  List<SourceRecord> read(OutboxName table, List<String> ids, Position offset) throws SQLException {
    Map<String, Column> columns = catalog.columns(table.schema(), table.name());
    return database.query(
        UNPUBLISHED_ROWS.formatted(table.quotedName()),
        row -> change(row, table, columns, offset),
        (Object) ids.toArray(String[]::new));
  }

  private SourceRecord change(
      ResultSet row, OutboxName table, Map<String, Column> columns, Position previous)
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
