package org.outboxconnect.schema.internal.admin;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.storeadmin.ParkedEvents;

/** The parked events of an outbox in PostgreSQL. */
record PostgresParkedEvents(PostgresClient database, String outbox) implements ParkedEvents {

  /** Only columns that outbox_housekeeper may read. */
  private static final String PARKED =
      """
      SELECT event_id, reason, attempts, first_at, last_at FROM %s
      WHERE state = 'parked' AND (?::text[] IS NULL OR event_id::text = ANY (?::text[])) ORDER BY first_at, event_id LIMIT ?
      """;

  private static final String EVENT =
      """
      SELECT aggregate_type, aggregate_id, event_type, created_at,
        CASE headers ->> '__connect.outbox.payload' WHEN 'bytes' THEN octet_length(rtrim(coalesce(payload ->> 'value', payload #>> '{}'), '=')) * 3 / 4
          WHEN 'tombstone' THEN 0 ELSE octet_length(payload::text) END,
        (SELECT count(*) FROM %1$s AS later WHERE published_at IS NULL AND position > event.position
           AND (aggregate_type, aggregate_id) = (event.aggregate_type, event.aggregate_id))
      FROM %1$s AS event WHERE id = ?::uuid
      """;

  @Override
  public List<Parked> list(@Nullable List<String> ids, long limit) {
    String[] array = ids == null ? null : ids.toArray(String[]::new);
    return database.call(
        () -> {
          String table = database.text("SELECT outbox_parked_table(?::regclass)", outbox);
          return table == null
              ? List.of()
              : database.query(PARKED.formatted(table), this::read, array, array, limit);
        });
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
    return database.call(() -> database.query(EVENT.formatted(outbox), event, id)).stream()
        .findFirst();
  }

  @Override
  public Optional<Content> content(String id) {
    String sql = "SELECT headers::text, payload::text FROM " + outbox + " WHERE id = ?::uuid";
    return database
        .call(() -> database.query(sql, row -> new Content(row.getString(1), row.getString(2)), id))
        .stream()
        .findFirst();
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
    database.call(
        () ->
            database.execute(
                "SELECT %s(?::uuid[], ?::regclass)".formatted(function),
                ids.toArray(String[]::new),
                outbox));
  }
}
