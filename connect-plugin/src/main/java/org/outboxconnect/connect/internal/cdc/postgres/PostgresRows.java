package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNull;

import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.contract.internal.Queries.RowMapper;

/** Reads pending rows of an outbox table as events. Only the task's thread uses it. */
final class PostgresRows {

  private static final int BYTES_PER_PAGE = 4 << 20;

  /**
   * Reads the pending rows with the given positions, up to the row at which their size exceeds a
   * limit. The size is that of the text, because a stored value can be compressed. The subquery
   * stops at that row, so it does not measure the rest.
   *
   * <p>The first statement forces the use of the index. Otherwise, a plan that was cached while the
   * table was empty would scan a whole backlog for each page.
   */
  private static final String PAGE =
      """
      SELECT set_config('enable_seqscan', 'off', true);
      SELECT * FROM %1$s WHERE published_at IS NULL AND position = ANY (?::bigint[]) AND position <= coalesce((
        SELECT position FROM (
          SELECT position, sum(pg_column_size(event.*) + octet_length(concat(payload, headers)))
            OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS bytes
          FROM %1$s AS event WHERE published_at IS NULL AND position = ANY (?::bigint[])) AS sized
        WHERE bytes > ? LIMIT 1), 9223372036854775807)
      """;

  /** The event of a row, and the row's current position. */
  record Stored(CdcEvent event, long position) {}

  private record Layout(OutboxName table, List<String> names, List<ColumnType> types) {}

  private final CdcConnection database;
  private final Catalog catalog;
  private final ChangeEvents events;
  private final Map<Layout, ChangeEvents.Table> tables = new HashMap<>();

  PostgresRows(CdcConnection database, Catalog catalog, CdcConfig config) {
    this.database = database;
    this.catalog = catalog;
    this.events = new ChangeEvents(config);
  }

  /**
   * Reads the pending rows with the lowest of these positions, as many as fit into the heap
   * together. The result has no particular order. Each record gets the given offset.
   */
  List<Stored> read(OutboxName outbox, long[] positions, Position offset) throws SQLException {
    return database
        .queryBoth(
            PAGE.formatted(outbox.quotedName()),
            setting -> true,
            new EventMapper(outbox, offset),
            positions,
            positions,
            BYTES_PER_PAGE)
        .second();
  }

  /** Converts the rows of one result, and examines its columns only once. */
  private final class EventMapper implements RowMapper<Stored> {
    private final OutboxName outbox;
    private final Position offset;
    private ChangeEvents.@Nullable Table known;

    EventMapper(OutboxName outbox, Position offset) {
      this.outbox = outbox;
      this.offset = offset;
    }

    @Override
    public Stored map(ResultSet row) throws SQLException {
      ChangeEvents.Table table = known == null ? tableOf(outbox, row.getMetaData()) : known;
      known = table;
      @Nullable Object[] values = new Object[table.types().size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = table.types().get(i).read(row, i + 1);
      }
      int position = row.findColumn("position") - 1;
      int first = row.findColumn("first_position") - 1;
      long current = (Long) requireNonNull(values[position]);
      // The event shows the row as it was inserted, like its change in the slot.
      if (values[first] != null) {
        values[position] = values[first];
        values[first] = null;
      }
      return new Stored(events.storedRow(table, values, offset, CdcEvent.Source.TABLE), current);
    }
  }

  private ChangeEvents.Table tableOf(OutboxName outbox, ResultSetMetaData metadata)
      throws SQLException {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    for (int i = 1; i <= metadata.getColumnCount(); i++) {
      types.put(metadata.getColumnName(i), ColumnType.withName(metadata.getColumnTypeName(i)));
    }
    Layout layout = new Layout(outbox, List.copyOf(types.keySet()), List.copyOf(types.values()));
    ChangeEvents.Table table = tables.get(layout);
    if (table == null) {
      Map<String, Column> columns = catalog.columns(outbox.schema(), outbox.name());
      table = events.table(outbox.schema(), outbox.name(), types, columns);
      tables.put(layout, table);
    }
    return table;
  }
}
