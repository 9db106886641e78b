package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNull;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.apache.kafka.connect.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Content;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Page;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Row;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Sequence;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.postgresql.internal.Positions;
import org.postgresql.PGConnection;

/** Reads pages of one outbox's pending rows. Not thread-safe. */
final class PostgresRows {

  private static final int MAX_ROWS = 4_000;
  private static final int MAX_KEYS = 1_000;

  /** The row limit follows the size of the rows, so that a page has about this many bytes. */
  private static final int PAGE_BYTES = 4 << 20;

  /** A payload beyond its share of this size ends the page, and lowers the row limit. */
  private static final int MAX_PAGE_BYTES = 16 << 20;

  /**
   * Reads the pending rows of each range, and then the sequence. A row that is not wanted comes
   * without its content. Each {@code OFFSET 0} makes the server compute a value only once.
   *
   * <p>A sort would read every range to its end. The ranges are ascending, and the lateral join
   * keeps their order, which the caller verifies.
   */
  private static final String PAGE =
      """
      SELECT place, first_place, row_id, is_wanted%4$s FROM (
        SELECT place, first_place, CASE WHEN is_wanted THEN row_id::text END AS row_id, is_wanted%5$s
        FROM unnest(?::bigint[], ?::bigint[]) AS range (after, until), LATERAL (
          SELECT position AS place, coalesce(first_position, position) AS first_place, id AS row_id, %3$s AS is_wanted%6$s
          FROM %2$s AS event WHERE published_at IS NULL AND position > range.after AND position <= range.until
          ORDER BY position OFFSET 0) AS found
        OFFSET 0) AS converted
      LIMIT ?;
      SELECT last_drawn, basis, is_ordered, %7$s FROM %1$s.outbox_cdc_sequences(ARRAY[%8$d::oid]) WHERE outbox = %9$s::regclass
      """;

  /** The tables are usually empty, which spares the lookups. */
  private static final String IS_WAITING =
      """
      ((%2$s) AND ((SELECT pg_relation_size(%4$s::regclass) = 0) OR NOT EXISTS (
          SELECT FROM %1$s.outbox_held AS held
          WHERE held.outbox_table = %3$d::oid::regclass AND held.row_position = event.position AND held.event_id = event.id OFFSET 0))
        AND ((SELECT pg_relation_size(%5$s::regclass) = 0) OR NOT EXISTS (
          SELECT FROM %1$s.outbox_unsettled AS sent
          WHERE sent.outbox_table = %3$d::oid::regclass AND sent.position = event.position AND sent.id = event.id OFFSET 0)))\
      """;

  private static final String DIGEST =
      "encode(sha256(convert_to(concat_ws(chr(10), %s), 'UTF8')), 'hex')"
          .formatted(String.join(", ", PendingStore.DIGESTED));

  private static final int DIGEST_COLUMN = 5;
  private static final int PAYLOAD_BYTES = 5;

  /** The columns of an outbox, and the statements that read them. */
  private record Layout(
      VisibleColumns visible, Map<Content, String> statements, List<Source> sources) {}

  /**
   * @param index where the result has the column, or 0 if its value follows from the row's key
   */
  private record Source(String name, ColumnType type, Column definition, int index) {}

  /**
   * @param bytes the size of the payload, which is missing if it exceeds the limit
   */
  private record Found(long position, @Nullable Row row, long bytes) {}

  private record State(Sequence sequence, String columns) {}

  private final CdcConnection database;
  private final Outbox outbox;
  private final ChangeEvents events;
  private final CdcConfig config;

  private @Nullable Layout layout;
  private ChangeEvents.@Nullable Table table;
  private int limit = 125;

  /** Replaces all limits while more rows share a position than a page has. Otherwise it is 0. */
  private int sharingRows;

  PostgresRows(CdcConnection database, Outbox outbox, ChangeEvents events, CdcConfig config) {
    this.database = database;
    this.outbox = outbox;
    this.events = events;
    this.config = config;
  }

  /** Reads a page, and starts again if the table's columns have changed. */
  Page page(Positions.Scan scan, Content content) throws SQLException {
    while (true) {
      Layout known = layout == null ? readLayout() : layout;
      layout = known;
      try {
        Optional<Page> page = page(scan, content, known);
        if (page.isPresent()) {
          return page.get();
        }
      } catch (SQLException e) {
        if (!String.valueOf(e.getSQLState()).matches("42703|0A000")
            || known.visible.equals(VisibleColumns.read(database, outbox, config))) {
          throw e;
        }
      }
      layout = null;
      table = null;
    }
  }

  private Optional<Page> page(Positions.Scan scan, Content content, Layout known)
      throws SQLException {
    boolean hasEvents = content != Content.WAITING_KEYS;
    int rows = hasEvents ? Math.max(limit, sharingRows) : MAX_KEYS;
    long maxPayload = rows == 1 || sharingRows > 0 ? Integer.MAX_VALUE : MAX_PAGE_BYTES / rows;
    // One more row shows whether the page is the last.
    Object[] parameters =
        hasEvents
            ? new Object[] {maxPayload, scan.after(), scan.until(), rows + 1}
            : new Object[] {scan.after(), scan.until(), rows + 1};
    CdcConnection.Both<Found, State> result =
        database.queryBoth(
            requireNonNull(known.statements.get(content)),
            row ->
                hasEvents
                    ? eventOf(row, known, maxPayload)
                    : keyOf(row, row.getString(DIGEST_COLUMN)),
            row -> new State(sequenceOf(row), row.getString(4)),
            parameters);
    if (result.second().isEmpty()) {
      throw new RetriableException(
          "Outbox [%s] has been replaced, or has lost its sequence".formatted(outbox.plainName()));
    }
    State state = result.second().get(0);
    if (hasEvents && !state.columns.equals(known.visible.version())) {
      return Optional.empty();
    }
    List<Found> found = result.first();
    int end = 0;
    while (end < Math.min(rows, found.size()) && found.get(end).bytes <= maxPayload) {
      end++;
    }
    if (hasEvents) {
      boolean isStuck =
          end == rows && end < found.size() && found.get(end).position == found.get(0).position;
      sharingRows = isStuck ? 2 * rows : 0;
      limit = end < found.size() ? nextLimit(found, end, maxPayload) : limit;
    }
    return Optional.of(
        pageOf(
            found,
            end < found.size() ? found.get(end).position - 1 : Long.MAX_VALUE,
            state.sequence));
  }

  private int nextLimit(List<Found> found, int end, long maxPayload) {
    if (found.get(end).bytes > maxPayload) {
      return (int) Math.max(1, MAX_PAGE_BYTES / found.get(end).bytes);
    }
    long bytes = found.stream().mapToLong(Found::bytes).sum();
    long fitting = (long) found.size() * PAGE_BYTES / Math.max(1, bytes);
    return (int) Math.max(2, Math.min(fitting, Math.min(MAX_ROWS, 4L * limit)));
  }

  /** Ends the page at a position, so that two rows which share one are never separated. */
  private static Page pageOf(List<Found> found, long until, Sequence sequence) {
    List<Row> rows = new ArrayList<>(found.size());
    LongStream.Builder seen = LongStream.builder();
    long previous = Long.MIN_VALUE;
    for (Found each : found) {
      if (each.position < previous) {
        throw new IllegalStateException("The server has returned the rows out of order");
      }
      previous = each.position;
      if (each.position <= until) {
        seen.add(each.position);
        if (each.row != null) {
          rows.add(each.row);
        }
      }
    }
    return new Page(rows, seen.build().toArray(), until, sequence);
  }

  static Sequence sequenceOf(ResultSet row) throws SQLException {
    long lastDrawn = row.getLong(1);
    return new Sequence(
        row.wasNull() ? Long.MIN_VALUE : lastDrawn, row.getLong(2), row.getBoolean(3));
  }

  private Found keyOf(ResultSet row, @Nullable String digest) throws SQLException {
    long position = row.getLong(1);
    return new Found(
        position,
        row.getBoolean(4)
            ? new Row(
                new RowKey(outbox.oid(), position, row.getString(3)), row.getLong(2), null, digest)
            : null,
        0);
  }

  private Found eventOf(ResultSet row, Layout known, long maxPayload) throws SQLException {
    Found bare = keyOf(row, null);
    long payloadBytes = row.getLong(PAYLOAD_BYTES);
    if (bare.row == null || payloadBytes > maxPayload) {
      return new Found(bare.position, null, payloadBytes);
    }
    RowKey key = bare.row.key();
    @Nullable Object[] values = new Object[known.sources.size()];
    for (int i = 0; i < values.length; i++) {
      Source source = known.sources.get(i);
      if (source.index > 0) {
        Object value = source.type.read(row, source.index);
        values[i] = value == null ? null : source.definition.fit(source.type, value);
      } else if (source.name.equals("id")) {
        values[i] = key.id();
      } else if (source.name.equals("position")) {
        values[i] = bare.row.firstPosition();
      }
    }
    if (table == null) {
      table =
          events.table(
              outbox.schema(), outbox.name(), known.visible.types(), known.visible.definitions());
    }
    return new Found(
        bare.position,
        new Row(key, bare.row.firstPosition(), events.storedRow(table, values, key)),
        payloadBytes);
  }

  /** Selects each column as it was inserted, which is how the slot shows it. */
  private Layout readLayout() throws SQLException {
    VisibleColumns visible = VisibleColumns.read(database, outbox, config);
    List<Source> sources = new ArrayList<>();
    StringBuilder outer = new StringBuilder(", octet_length(payload)");
    StringBuilder middle = new StringBuilder();
    StringBuilder inner = new StringBuilder();
    int index = PAYLOAD_BYTES;
    for (Map.Entry<String, ColumnType> column : visible.types().entrySet()) {
      String name = column.getKey();
      boolean isRead = !Set.of("id", "position", "first_position").contains(name);
      sources.add(
          new Source(
              name,
              column.getValue(),
              requireNonNull(visible.definitions().get(name)),
              isRead ? ++index : 0));
      if (isRead) {
        String alias = name.equals("payload") ? name : "c" + index;
        outer.append(
            name.equals("payload")
                ? ", CASE WHEN octet_length(payload) <= ?::bigint THEN payload END"
                : ", " + alias);
        middle.append(
            ", CASE WHEN is_wanted THEN %1$s%2$s END AS %1$s"
                .formatted(alias, column.getValue().isReadAsText() ? "::text" : ""));
        inner.append(", event.%s AS %s".formatted(Queries.identifier(name), alias));
      }
    }
    String home = outbox.installation();
    PGConnection driver = database.jdbc().unwrap(PGConnection.class);
    String isWaiting =
        IS_WAITING.formatted(
            home,
            outbox.filter(),
            outbox.oid(),
            "'" + driver.escapeLiteral(home + ".outbox_held") + "'",
            "'" + driver.escapeLiteral(home + ".outbox_unsettled") + "'");
    String version = VisibleColumns.VERSION.formatted(outbox.oid());
    String named = "'" + driver.escapeLiteral(outbox.quotedName()) + "'";
    UnaryOperator<String> withEvents =
        wanted ->
            PAGE.formatted(
                home,
                outbox.quotedName(),
                wanted,
                outer,
                middle,
                inner,
                version,
                outbox.oid(),
                named);
    return new Layout(
        visible,
        Map.of(
            Content.WAITING_KEYS,
                PAGE.formatted(
                    home,
                    outbox.quotedName(),
                    isWaiting,
                    ", digest",
                    ", CASE WHEN is_wanted THEN %s END AS digest".formatted(DIGEST),
                    ", " + String.join(", ", PendingStore.DIGESTED),
                    "''",
                    outbox.oid(),
                    named),
            Content.WAITING_EVENTS, withEvents.apply(isWaiting),
            Content.ALL_EVENTS, withEvents.apply("true")),
        sources);
  }
}
