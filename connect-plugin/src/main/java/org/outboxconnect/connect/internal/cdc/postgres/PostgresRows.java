package org.outboxconnect.connect.internal.cdc.postgres;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Page;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Stored;
import org.outboxconnect.postgresql.internal.replication.Standbys;
import org.postgresql.PGConnection;

/** Reads pending rows of the outbox tables as events. Not thread-safe. */
final class PostgresRows {

  private static final int BYTES_PER_PAGE = 4 << 20;
  private static final int MAX_ROWS = 4_000;

  /**
   * The row limit of the first page. The server sends all rows within the limit, even those that do
   * not fit into the page. So the limit starts low, and then follows the size of the rows.
   */
  private static final int FIRST_ROWS = 125;

  /**
   * Reads the next pending rows. {@code COPY} sends each in a message of its own, so the client can
   * limit a page's size without the server measuring it. A row that the relay must not send comes
   * without its payload, and only shows how far the page reaches. The casts keep the server from
   * choosing somebody else's overload of the function.
   */
  private static final String PAGE =
      """
      COPY (
        WITH excluded AS MATERIALIZED (SELECT * FROM %1$s.outbox_cdc_excluded(
          %2$s::text, %3$s::regclass, CAST(%4$s AS bigint), CAST(%5$s AS bigint), %6$s::integer))
        SELECT position, %7$s, %10$s, %8$s FROM %9$s
        WHERE published_at IS NULL AND position > %4$s AND position <= %5$s ORDER BY position FETCH FIRST %6$s ROWS WITH TIES)
      TO STDOUT (FORMAT binary)
      """;

  private static final String IS_INCLUDED =
      "(NOT EXISTS (TABLE excluded) OR (position, id) NOT IN (TABLE excluded))";

  /** The statement's commit flushes all earlier commits. */
  private static final String FLUSH =
      "SELECT %s.outbox_cdc_confirm(?::text, NULL::pg_lsn), pg_snapshot_xmin(pg_current_snapshot())::xid::text::bigint";

  private final CdcConnection database;
  private final Catalog catalog;
  private final CdcConfig config;
  private final ChangeEvents events;
  private final Set<String> needed;
  private final Map<OutboxName, Reader> readers = new HashMap<>();

  PostgresRows(CdcConnection database, Catalog catalog, CdcConfig config) {
    this.database = database;
    this.catalog = catalog;
    this.config = config;
    this.events = new ChangeEvents(config);
    this.needed = VisibleColumns.neededBy(config);
  }

  Page<Stored> read(OutboxName outbox, long after, long until, long[] skipped, Position offset)
      throws SQLException {
    Reader reader = readers.computeIfAbsent(outbox, Reader::new);
    CopiedRows page = database.inTransaction(() -> reader.copy(after, until, skipped));
    List<Stored> rows = new ArrayList<>(page.rows().size());
    for (ByteBuffer row : page.rows()) {
      long position = CopiedRows.position(row);
      Object isWanted = ColumnType.BOOLEAN.read(row);
      Object isFlushed = ColumnType.BOOLEAN.read(row);
      if (Boolean.TRUE.equals(isWanted)) {
        reader.hasUnflushedRows |= !Boolean.TRUE.equals(isFlushed);
        rows.add(new Stored(reader.eventOf(row, offset), position));
      }
    }
    return new Page<>(rows, reader.isFull(page) ? page.lastPosition() : until);
  }

  /**
   * Flushes the WAL, unless an earlier flush covers the rows that have been read. Each page of a
   * backlog would otherwise wait for the disk.
   */
  long flush(OutboxName outbox) throws SQLException {
    Reader reader = readers.computeIfAbsent(outbox, Reader::new);
    Flush last = reader.flush;
    if (last == null || reader.hasUnflushedRows) {
      String call = FLUSH.formatted(outbox.installation());
      long oldestOpen = database.one(call, row -> row.getLong(2), config.slot());
      last =
          new Flush(
              oldestOpen,
              database.inTurn(() -> Standbys.flushedLsn(database.jdbc())),
              System.nanoTime());
      reader.flush = last;
      reader.hasUnflushedRows = false;
    }
    return last.lsn;
  }

  /** A flush, which covers the transactions with IDs below {@code oldestOpen}. */
  private record Flush(long oldestOpen, long lsn, long nanos) {}

  private final class Reader {
    private final OutboxName outbox;
    private VisibleColumns visible = VisibleColumns.NONE;
    private List<Column> definitions = List.of();
    private ChangeEvents.@Nullable Table table;
    private int limit = FIRST_ROWS;
    private @Nullable Flush flush;
    private boolean hasUnflushedRows;

    Reader(OutboxName outbox) {
      this.outbox = outbox;
    }

    CopiedRows copy(long after, long until, long[] skipped) throws SQLException {
      begin();
      PGConnection driver = database.jdbc().unwrap(PGConnection.class);
      // PostgreSQL 14 hashes the array of ANY, but not that of ALL.
      String isWanted =
          skipped.length == 0
              ? IS_INCLUDED
              : "((position = ANY ('{%s}')) IS NOT TRUE AND %s)"
                  .formatted(
                      LongStream.of(skipped)
                          .mapToObj(Long::toString)
                          .collect(Collectors.joining(",")),
                      IS_INCLUDED);
      String query =
          PAGE.formatted(
              outbox.installation(),
              "'" + driver.escapeLiteral(config.slot()) + "'",
              "'" + driver.escapeLiteral(outbox.quotedName()) + "'",
              after,
              until,
              limit,
              isWanted,
              visible.types().entrySet().stream()
                  .map(column -> selected(column.getKey(), column.getValue(), isWanted))
                  .collect(Collectors.joining(", ")),
              outbox.quotedName(),
              isFlushed());
      return CopiedRows.read(database, query, BYTES_PER_PAGE);
    }

    /** An SQL condition for the rows that the last flush covers. An old ID could wrap around. */
    private String isFlushed() {
      return flush == null || System.nanoTime() - flush.nanos > TimeUnit.MINUTES.toNanos(1)
          ? "false"
          : "age(xmin) > (SELECT age('%s'::xid))".formatted(flush.oldestOpen);
    }

    private void begin() throws SQLException {
      VisibleColumns found = VisibleColumns.begin(database, outbox, config.publication(), needed);
      if (!found.equals(visible)) {
        visible = found;
        table = null;
      }
    }

    /** Selects a column as it was inserted, which is how the slot shows it. */
    private static String selected(String column, ColumnType type, String isWanted) {
      String name = OutboxName.quote(column);
      String value = type.isReadAsText() ? name + "::text" : name;
      return switch (column) {
        case "position" -> "coalesce(first_position, position) AS inserted_position";
        case "first_position" -> "NULL::bigint";
        case "payload" -> "CASE WHEN %s THEN %s END".formatted(isWanted, value);
        default -> value;
      };
    }

    /** Whether further rows can follow the page. If so, the next page's limit is adjusted. */
    boolean isFull(CopiedRows page) {
      long rows = page.rows().size();
      if (rows < limit && page.bytes() < BYTES_PER_PAGE) {
        return false;
      }
      long fitting = rows * BYTES_PER_PAGE * 9 / 10 / page.bytes();
      limit = (int) Math.max(1, Math.min(fitting, Math.min(MAX_ROWS, 4 * rows)));
      return true;
    }

    CdcEvent eventOf(ByteBuffer row, Position offset) throws SQLException {
      ChangeEvents.Table known = table;
      if (known == null) {
        Map<String, Column> columns = catalog.columns(outbox.schema(), outbox.name());
        known = events.table(outbox.schema(), outbox.name(), visible.types(), columns);
        table = known;
        definitions =
            visible.types().keySet().stream()
                .map(name -> columns.getOrDefault(name, Column.UNKNOWN))
                .toList();
      }
      @Nullable Object[] values = new Object[definitions.size()];
      for (int i = 0; i < values.length; i++) {
        ColumnType type = known.types().get(i);
        Object value = type.read(row);
        values[i] = value == null ? null : definitions.get(i).fit(type, value);
      }
      return events.storedRow(known, values, offset, CdcEvent.Source.TABLE);
    }
  }
}
