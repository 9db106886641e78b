package org.outboxconnect.schema.internal.admin;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.storeadmin.internal.OutboxEntry;
import org.outboxconnect.storeadmin.internal.OutboxEntry.ByAggregate;
import org.outboxconnect.storeadmin.internal.OutboxEntry.ById;
import org.outboxconnect.storeadmin.internal.OutboxEntry.Filter;
import org.outboxconnect.storeadmin.internal.OutboxEntry.State;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;

/**
 * Looks up events in an outbox of PostgreSQL. Each source of events is a query with the same
 * columns, so that one filter applies to all of them.
 *
 * @param outbox the table's name, quoted for SQL
 */
public record PostgresEntries(PostgresClient database, String outbox) {

  private static final String NO_PARKED_TABLE =
      "(SELECT NULL::uuid, NULL::text, NULL::text, NULL::timestamptz WHERE false)";

  /** The rows of the outbox, except those that {@link #HELD} describes. */
  private static final String ROWS =
      """
      SELECT id, CASE WHEN published_at IS NULL THEN CASE parked.state WHEN 'parked' THEN 'PARKED' ELSE 'PENDING' END
          WHEN (%3$d, id) IN (SELECT outbox_table::oid, id FROM outbox_discarded) THEN 'DISCARDED' ELSE 'RETAINED' END AS state,
        CASE WHEN published_at IS NULL THEN parked.reason END AS reason,
        CASE WHEN published_at IS NULL THEN (
          SELECT earlier.id FROM %2$s AS failed (event_id, state) JOIN %1$s AS earlier ON earlier.id = failed.event_id
          WHERE failed.state = 'parked' AND earlier.published_at IS NULL AND earlier.position < event.position
            AND (earlier.aggregate_type, earlier.aggregate_id) = (event.aggregate_type, event.aggregate_id) LIMIT 1) END AS blocker,
        aggregate_type::text, aggregate_id::text, event_type::text, created_at, coalesce(published_at, parked.first_at) AS changed_at,
        headers::text, published_at IS NULL AS is_undelivered, position AS place
      FROM %1$s AS event LEFT JOIN %2$s AS parked (event_id, state, reason, first_at) ON parked.event_id = id
      WHERE published_at IS NOT NULL OR NOT EXISTS (SELECT FROM outbox_held WHERE event_id = event.id AND outbox_table::oid = %3$d)
      """;

  /** The events that the CDC relay has parked or holds. */
  private static final String HELD =
      """
      SELECT event.id, CASE held.state WHEN 'parked' THEN 'PARKED' ELSE 'HELD' END,
        CASE WHEN held.state LIKE 'topic%%' THEN held.state || ': ' || held.topic ELSE held.reason END,
        (SELECT earlier.event_id FROM outbox_held AS earlier
         WHERE earlier.state = 'parked' AND earlier.outbox_table = held.outbox_table AND held.state = 'queued'
           AND (earlier.aggregate_hash = held.aggregate_hash AND earlier.row_position < held.row_position OR earlier.holds_topic AND earlier.topic = held.topic)
         LIMIT 1),
        aggregate_type::text, aggregate_id::text, event_type::text, created_at, held.first_at, headers::text, true, position
      FROM outbox_held AS held JOIN %s AS event ON event.id = held.event_id AND published_at IS NULL WHERE held.outbox_table::oid = %d
      """;

  /** The discarded transient events. The next discard forgets them. */
  private static final String DISCARDED =
      """
      SELECT id, 'DISCARDED', NULL, NULL::uuid, NULL, NULL, NULL, NULL::timestamptz, NULL::timestamptz, NULL, false, 0::bigint
      FROM outbox_discarded AS discarded WHERE outbox_table::oid = %2$d AND NOT EXISTS (SELECT FROM %1$s WHERE id = discarded.id)
      """;

  /** The rows of the one-table setup, in which nothing marks a delivered row. */
  private static final String ONE_TABLE =
      """
      SELECT id, CASE WHEN %2$s THEN 'HELD' ELSE 'RETAINED' END, CASE WHEN %2$s THEN 'no slot would have carried it' END, NULL::uuid,
        aggregate_type::text, aggregate_id::text, event_type::text, created_at, NULL::timestamptz, headers::text, false, 0
      FROM %1$s
      """;

  private static final String SELECTED =
      """
      SELECT id, state, reason, blocker, aggregate_type, aggregate_id, event_type, created_at, changed_at
      FROM (%s) AS entry (id, state, reason, blocker, aggregate_type, aggregate_id, event_type, created_at, changed_at, headers, is_undelivered, place)
      WHERE %s ORDER BY created_at DESC, place DESC, id DESC LIMIT %d
      """;

  /** Looks up the newest events of a registered outbox that match. */
  List<OutboxEntry> ofInstallation(Filter filter, int limit) {
    PostgresParkedEvents contents = new PostgresParkedEvents(database, outbox);
    return database.call(() -> {
      long oid = database.number("SELECT ?::regclass::oid", outbox);
      String table = database.text("SELECT outbox_parked_table(?::regclass)", outbox);
      String parked =
          table == null
              ? NO_PARKED_TABLE
              : "(SELECT event_id, state, reason, first_at FROM %s)".formatted(table);
      String sources =
          String.join(
              " UNION ALL ",
              ROWS.formatted(outbox, parked, oid),
              HELD.formatted(outbox, oid),
              DISCARDED.formatted(outbox, oid));
      return select(sources, filter, limit, id -> contents.content(id).orElse(OutboxEntry.GONE));
    });
  }

  /** Looks up the newest rows of a one-table setup that match. */
  public List<OutboxEntry> ofOneTable(Filter filter, int limit) {
    String source = ONE_TABLE.formatted(outbox, OneTable.STAYED);
    return database.call(() -> select(source, filter, limit, this::contentOfRow));
  }

  private Content contentOfRow(String id) {
    String sql = "SELECT headers::text, payload::text FROM " + outbox + " WHERE id = ?::uuid";
    return database
        .call(() -> database.query(sql, row -> new Content(row.getString(1), row.getString(2)), id))
        .stream()
        .findFirst()
        .orElse(OutboxEntry.GONE);
  }

  private List<OutboxEntry> select(
      String sources, Filter filter, int limit, Function<String, Content> contents)
      throws SQLException {
    if (filter instanceof ByAggregate aggregate) {
      String condition =
          "aggregate_id = ? AND (?::text IS NULL OR aggregate_type = ?) AND created_at >= ?::timestamptz AND created_at < ?::timestamptz";
      return database.query(
          SELECTED.formatted(sources, condition, limit),
          row -> read(row, contents),
          aggregate.id(),
          aggregate.type(),
          aggregate.type(),
          aggregate.since().toString(),
          aggregate.until().toString());
    }
    // Use a query for each condition, so that each can use its index.
    String id = ((ById) filter).id();
    String own = SELECTED.formatted(sources, "id = ?::uuid", limit);
    String others =
        SELECTED.formatted(
            sources, "is_undelivered AND id <> ?::uuid AND strpos(lower(headers), ?) > 0", limit);
    List<OutboxEntry> found = new ArrayList<>(database.query(own, row -> read(row, contents), id));
    found.addAll(database.query(others, row -> read(row, contents), id, id));
    return found;
  }

  private static OutboxEntry read(ResultSet row, Function<String, Content> contents)
      throws SQLException {
    String id = row.getString("id");
    State state = State.valueOf(row.getString("state"));
    String blocker = row.getString("blocker");
    return new OutboxEntry(
        id,
        state == State.PENDING && blocker != null ? State.HELD : state,
        row.getString("reason"),
        blocker,
        row.getString("aggregate_type"),
        row.getString("aggregate_id"),
        row.getString("event_type"),
        instant(row.getTimestamp("created_at")),
        instant(row.getTimestamp("changed_at")),
        () -> contents.apply(id));
  }

  private static @Nullable Instant instant(@Nullable Timestamp time) {
    return time == null ? null : time.toInstant();
  }
}
