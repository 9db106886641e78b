package org.outboxconnect.schema.internal.admin;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents;

/**
 * The parked events of an outbox in PostgreSQL. The polling relay records them in a table beside
 * the outbox, and the CDC relay lists them in {@code outbox_held}. The CDC relay also uses {@code
 * outbox_held} for <i>held</i> events, which wait behind a parked event or for their topic to
 * become available.
 */
record PostgresParkedEvents(PostgresClient database, String outbox) implements ParkedEvents {

  /**
   * Selects the parked events of the polling relay, using only the columns that the database role
   * {@code outbox_housekeeper} may read.
   */
  private static final String PARKED =
      """
      SELECT event_id, reason, attempts, first_at, last_at FROM %s WHERE state = 'parked'
      """;

  /**
   * Selects the parked events of the CDC relay from {@code outbox_held}. If the caller asks for
   * particular IDs, the query also includes the events that wait for their topic to become
   * available.
   */
  private static final String HELD_AND_PARKED =
      """
      SELECT event_id, CASE WHEN holds_topic THEN format('%%s; all events for topic %%s wait for this one', reason, topic)
        WHEN state = 'parked' THEN reason ELSE format('%%s: %%s', state, topic) END, attempts, first_at, last_at
      FROM outbox_held WHERE %s AND outbox_table::oid = %d
      """;

  private static final String SELECTED =
      "SELECT * FROM (%s) AS parked WHERE ?::text[] IS NULL OR event_id::text = ANY (?::text[]) ORDER BY first_at, event_id LIMIT ?";

  private static final String CORRECT =
      """
      SELECT outbox_correct(?::uuid, jsonb_object_agg(name, CASE WHEN name IN ('payload', 'headers') THEN value::jsonb ELSE to_jsonb(value) END), ?::regclass)
      FROM unnest(?::text[], ?::text[]) AS given (name, value)
      """;

  private static final String EVENT =
      """
      SELECT aggregate_type, aggregate_id, event_type, created_at,
        CASE headers ->> '__connect.outbox.payload' WHEN 'bytes' THEN octet_length(rtrim(coalesce(payload ->> 'value', payload #>> '{}'), '=')) * 3 / 4
          WHEN 'tombstone' THEN 0 ELSE octet_length(payload::text) END,
        (SELECT count(*) FROM %s AS later WHERE published_at IS NULL AND position > event.position
           AND (aggregate_type, aggregate_id) = (event.aggregate_type, event.aggregate_id))
      """;

  @Override
  public List<Parked> list(@Nullable List<String> ids, long limit) {
    String[] array = ids == null ? null : ids.toArray(String[]::new);
    return database.call(() -> {
      String table = database.text("SELECT outbox_parked_table(?::regclass)", outbox);
      List<String> sources = new ArrayList<>();
      if (table != null) {
        sources.add(PARKED.formatted(table));
      }
      if (hasHeldEvents()) {
        long oid = database.number("SELECT ?::regclass::oid", outbox);
        sources.add(
            HELD_AND_PARKED.formatted(ids == null ? "state = 'parked'" : "state <> 'queued'", oid));
      }
      String sql = SELECTED.formatted(String.join(" UNION ALL ", sources));
      return sources.isEmpty() ? List.of() : database.query(sql, this::read, array, array, limit);
    });
  }

  /**
   * Whether {@code outbox_held} may have rows. A role can lack the privilege to read that table,
   * for example until {@code admin/1_roles.sql} has run after an upgrade. This method therefore
   * checks the table's size, which needs no privilege.
   */
  private boolean hasHeldEvents() throws SQLException {
    return database.holds("SELECT pg_relation_size('outbox_held') > 0");
  }

  /** Reads an event's row. If a partitioned outbox has the ID twice, it prefers a pending row. */
  private <T> Optional<T> find(String id, String select, Queries.RowMapper<T> mapper) {
    String sql =
        "%s FROM %s AS event WHERE id = ?::uuid ORDER BY published_at DESC LIMIT 1"
            .formatted(select, outbox);
    return database.call(() -> database.query(sql, mapper, id)).stream().findFirst();
  }

  private Parked read(ResultSet row) throws SQLException {
    return new Parked(
        row.getString(1),
        outbox,
        row.getString(2),
        row.getInt(3),
        row.getTimestamp(4).toInstant(),
        row.getTimestamp(5).toInstant());
  }

  @Override
  public Map<String, Destination> destinations(List<String> ids) {
    Map<String, Destination> found = new HashMap<>();
    Queries.RowMapper<Map.Entry<String, Destination>> mapper =
        row ->
            Map.entry(
                row.getString(1),
                new Destination(row.getString(2), row.getString(3), row.getString(4)));
    database
        .call(() -> database.query(destinationQuery(), mapper, (Object) ids.toArray(String[]::new)))
        .forEach(each -> found.put(each.getKey(), each.getValue()));
    return found;
  }

  /**
   * Returns the query for the aggregates and topics of events. It reads only what the current role
   * may read. For example, a housekeeper may read the topic of a held event, but no aggregate.
   */
  private String destinationQuery() throws SQLException {
    String topic =
        "(SELECT nullif(min(topic), '') FROM outbox_held WHERE event_id = given.id AND outbox_table::oid = %d)"
            .formatted(database.number("SELECT ?::regclass::oid", outbox));
    return "SELECT id, %s, %s, %s FROM unnest(?::uuid[]) AS given (id)"
        .formatted(
            readable("aggregate_type"), readable("aggregate_id"), hasHeldEvents() ? topic : "NULL");
  }

  private String readable(String column) throws SQLException {
    return database.holds("SELECT has_column_privilege(?::text, ?::text, 'SELECT')", outbox, column)
        ? "(SELECT %s FROM %s AS event WHERE event.id = given.id LIMIT 1)".formatted(column, outbox)
        : "NULL";
  }

  @Override
  public Optional<Event> describe(String id) {
    Queries.RowMapper<Event> event =
        row ->
            new Event(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getTimestamp(4).toInstant(),
                row.getLong(5),
                row.getLong(6));
    return find(id, EVENT.formatted(outbox), event);
  }

  @Override
  public Optional<Content> content(String id) {
    return find(
        id,
        "SELECT headers::text, payload::text",
        row -> new Content(row.getString(1), row.getString(2)));
  }

  @Override
  public void correct(String id, Map<String, String> columns) {
    String[] names = columns.keySet().toArray(String[]::new);
    String[] texts = columns.values().toArray(String[]::new);
    database.call(() -> database.execute(CORRECT, id, outbox, names, texts));
  }

  @Override
  public void release(List<String> ids) {
    call("outbox_release", ids);
  }

  @Override
  public void discard(List<String> ids) {
    call("outbox_discard", ids);
  }

  private void call(String function, List<String> ids) {
    database.call(() ->
        database.execute(
            "SELECT %s(?::uuid[], ?::regclass)".formatted(function),
            ids.toArray(String[]::new),
            outbox));
  }

  @Override
  public Optional<PendingEvents> pending() {
    return database.call(() ->
        database.holds(
            "SELECT has_function_privilege(to_regprocedure('outbox_pending_events(regclass)'), 'EXECUTE')"))
        ? Optional.of(new PostgresPendingEvents(database, outbox, List.of()))
        : Optional.empty();
  }
}
