package org.outboxconnect.test;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.test.internal.StoredEvents;

/**
 * Runs SQL for an {@link OutboxRecorder} on the recorder's own connection, which is in auto-commit
 * mode.
 */
record Session(Connection connection) {

  private static final String EVENT =
      """
      SELECT id, aggregate_type, aggregate_id, event_type, coalesce(payload, 'null')::text,
             ARRAY(SELECT ARRAY[key, value] FROM jsonb_each_text(headers) WHERE value IS NOT NULL)
      FROM jsonb_to_record(?::jsonb)
        AS event (id uuid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb)
      """;

  /** Runs one or more statements as one transaction. */
  void execute(String sql) throws SQLException {
    Queries.execute(connection, sql);
  }

  /**
   * Runs statements like {@link #execute(String)}, but fails if another transaction blocks them for
   * {@code lockTimeout}.
   */
  void execute(String sql, Duration lockTimeout) throws SQLException {
    execute("SET LOCAL lock_timeout = %d; %s".formatted(lockTimeout.toMillis(), sql));
  }

  <T> List<T> query(String sql, Queries.RowMapper<T> mapper, Object... parameters)
      throws SQLException {
    return Queries.query(connection, sql, mapper, parameters);
  }

  /**
   * Parses an event from a JSON object whose members are the columns of the outbox table. The
   * parsing runs in PostgreSQL, so that this class needs no JSON library.
   */
  CommittedEvent eventOf(String json) throws SQLException {
    return query(EVENT, Session::readEvent, json).get(0);
  }

  private static CommittedEvent readEvent(ResultSet row) throws SQLException {
    Map<String, String> headers = new HashMap<>();
    for (Object header : (Object[]) row.getArray(6).getArray()) {
      String[] pair = (String[]) header;
      headers.put(pair[0], pair[1]);
    }
    return readEvent(row, headers);
  }

  /** Reads the columns id, aggregate_type, aggregate_id, event_type and payload, in this order. */
  static CommittedEvent readEvent(ResultSet row, Map<String, String> headers) throws SQLException {
    return StoredEvents.decode(
        new OutboxWriter.Row(
            row.getString(1),
            row.getString(2),
            row.getString(3),
            row.getString(4),
            row.getString(5),
            "{}"),
        headers);
  }
}
