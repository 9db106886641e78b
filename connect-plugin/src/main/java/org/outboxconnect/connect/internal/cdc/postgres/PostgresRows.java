package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNull;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Page;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Stored;

/** Reads pending rows of the outbox tables as events. Only the task's thread uses it. */
final class PostgresRows {

  private static final int BYTES_PER_PAGE = 4 << 20;
  private static final int MAX_ROWS = 2_000;
  private static final Set<ColumnType> UNBOUNDED =
      Set.of(ColumnType.TEXT, ColumnType.JSON, ColumnType.BYTEA, ColumnType.OTHER);

  /**
   * The row limit of the first page. The server converts all rows within the limit to text, even
   * those that do not fit into the page. So the limit starts low, and doubles after each page that
   * had room.
   */
  private static final int FIRST_ROWS = 125;

  /**
   * Reads the next pending rows, up to the row at which their size exceeds a limit. The size is
   * that of the text, because a stored value can be compressed. A row that the relay must not send
   * comes without its payload, and only shows how far the page reaches.
   *
   * <p>The first statement forces the use of the index. Otherwise, a plan that was cached while the
   * table was empty would scan a whole backlog for each page.
   */
  private static final String PAGE =
      """
      SELECT set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true);
      SELECT * FROM (
        SELECT *, sum(%4$s) OVER (ORDER BY outbox_place ROWS UNBOUNDED PRECEDING) AS outbox_bytes FROM (
          SELECT %3$s, outbox_is_wanted, position AS outbox_place FROM (
            SELECT *, position NOT IN (SELECT unnest(?::bigint[]))
              AND (position, id) NOT IN (SELECT * FROM %1$s.outbox_cdc_excluded(?::text, ?::regclass, ?, ?, ?)) AS outbox_is_wanted
            FROM %2$s WHERE published_at IS NULL AND position > ? AND position <= ?
            ORDER BY position FETCH FIRST (?) ROWS WITH TIES) AS next
          OFFSET 0) AS converted) AS sized
      WHERE outbox_bytes - (%4$s) < ?
      """;

  private final CdcConnection database;
  private final Catalog catalog;
  private final CdcConfig config;
  private final ChangeEvents events;
  private final Map<OutboxName, Reader> readers = new HashMap<>();

  PostgresRows(CdcConnection database, Catalog catalog, CdcConfig config) {
    this.database = database;
    this.catalog = catalog;
    this.config = config;
    this.events = new ChangeEvents(config);
  }

  Page<Stored> read(OutboxName outbox, long after, long until, long[] skipped, Position offset)
      throws SQLException {
    Reader reader = readers.get(outbox);
    if (reader == null) {
      reader = new Reader(outbox);
      readers.put(outbox, reader);
    }
    return reader.read(after, until, skipped, offset);
  }

  /**
   * A row of the result.
   *
   * @param event null if the relay must not send it
   * @param bytes the size of the page up to and including this row
   */
  private record Examined(@Nullable CdcEvent event, long position, long bytes) {}

  /** Reads one outbox, with the columns that it had at the first read. */
  private final class Reader {
    private final OutboxName outbox;
    private final Map<String, ColumnType> types;
    private final String query;
    private ChangeEvents.@Nullable Table table;
    private int limit = FIRST_ROWS;

    Reader(OutboxName outbox) throws SQLException {
      this.outbox = outbox;
      this.types = DatabaseCheck.columnTypes(database, outbox.plainName());
      this.query =
          PAGE.formatted(
              outbox.installation(),
              outbox.quotedName(),
              types.keySet().stream().map(this::selected).collect(Collectors.joining(", ")),
              types.keySet().stream()
                  .filter(column -> UNBOUNDED.contains(types.get(column)))
                  .map(
                      column -> "coalesce(octet_length(%s), 0)".formatted(OutboxName.quote(column)))
                  .collect(Collectors.joining(" + ")));
    }

    /** Selects a column as it was inserted, which is how the slot shows it. */
    private String selected(String column) {
      String name = OutboxName.quote(column);
      String value =
          switch (column) {
            case "position" -> "coalesce(first_position, position)";
            case "first_position" -> "NULL::bigint";
            default ->
                switch (requireNonNull(types.get(column))) {
                  case JSON, TIMESTAMPTZ, OTHER ->
                      "CASE WHEN outbox_is_wanted THEN %s::text END".formatted(name);
                  default -> name;
                };
          };
      return value + " AS " + name;
    }

    Page<Stored> read(long after, long until, long[] skipped, Position offset) throws SQLException {
      List<Examined> examined = query(after, until, skipped, BYTES_PER_PAGE, offset);
      long reached = until;
      if (!examined.isEmpty()) {
        Examined last = examined.get(examined.size() - 1);
        if (last.bytes >= BYTES_PER_PAGE) {
          // Rows can share a position after the sequence was reset, and the page may have only some
          // of those at its last position. So that position needs a page of its own.
          limit = examined.size();
          boolean isAlone = examined.get(0).position == last.position;
          reached = isAlone ? last.position : last.position - 1;
          if (isAlone) {
            examined = query(after, reached, skipped, Long.MAX_VALUE, offset);
          }
        } else if (examined.size() >= limit) {
          limit = Math.min(MAX_ROWS, 2 * limit);
          reached = last.position;
        }
      }
      List<Stored> rows = new ArrayList<>(examined.size());
      for (Examined row : examined) {
        if (row.event != null && row.position <= reached) {
          rows.add(new Stored(row.event, row.position));
        }
      }
      return new Page<>(rows, reached);
    }

    private List<Examined> query(
        long after, long until, long[] skipped, long maxBytes, Position offset)
        throws SQLException {
      return database
          .queryBoth(
              query,
              settings -> true,
              row -> examine(row, offset),
              skipped,
              config.slot(),
              outbox.quotedName(),
              after,
              until,
              limit,
              after,
              until,
              limit,
              maxBytes)
          .second();
    }

    private Examined examine(ResultSet row, Position offset) throws SQLException {
      int columns = types.size();
      CdcEvent event = row.getBoolean(columns + 1) ? eventOf(row, offset) : null;
      return new Examined(event, row.getLong(columns + 2), row.getLong(columns + 3));
    }

    private CdcEvent eventOf(ResultSet row, Position offset) throws SQLException {
      ChangeEvents.Table known = table;
      if (known == null) {
        known =
            events.table(
                outbox.schema(),
                outbox.name(),
                types,
                catalog.columns(outbox.schema(), outbox.name()));
        table = known;
      }
      @Nullable Object[] values = new Object[types.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = known.types().get(i).read(row, i + 1);
      }
      return events.storedRow(known, values, offset, CdcEvent.Source.TABLE);
    }
  }
}
