package org.outboxconnect.sqlstore.internal;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Builds the SQL fragments that select events and read the columns that identify them.
 *
 * @param maxBytes the size limit for an aggregate ID; a longer ID is read as null
 */
record EventColumns(Table outbox, long maxBytes) {

  /** Returns the select list of the four columns that {@link #event} reads. */
  String identity(Sql sql) {
    return "position, id, aggregate_type, " + upTo(sql, "aggregate_id", maxBytes);
  }

  /** Reads an event's identity from the first four columns. */
  static Event event(ResultSet row) throws SQLException {
    return new Event(row.getLong(1), row.getString(2), row.getString(3), row.getString(4));
  }

  /** SQL for a column's value, or for NULL if the value is longer than {@code bytes}. */
  static String upTo(Sql sql, String column, long bytes) {
    return "CASE WHEN %s <= %s THEN %s END".formatted(sql.dialect().bytesOf(column), bytes, column);
  }

  /**
   * Returns the part of a query that follows FROM, including a WHERE clause. It selects the
   * unpublished rows through the index that orders them by the column {@code position}.
   */
  String unpublished(Sql sql) {
    return sql.dialect().usingIndex(outbox.toString(), outbox.with("unpublished").name())
        + " WHERE published_at IS NULL";
  }

  /**
   * Returns an SQL condition that matches the column {@code position} of these events. If all
   * positions are consecutive, the condition uses BETWEEN, which costs the database less than an IN
   * list.
   */
  static String positionsOf(List<Event> events) {
    List<Long> positions = events.stream().map(Event::position).sorted().distinct().toList();
    long first = positions.get(0);
    long last = positions.get(positions.size() - 1);
    return last - first == positions.size() - 1
        ? "position BETWEEN %s AND %s".formatted(first, last)
        : "position IN (" + Sql.numbers(positions) + ")";
  }
}
