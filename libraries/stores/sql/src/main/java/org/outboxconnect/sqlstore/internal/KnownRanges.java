package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Finds ranges of outbox rows that a query can skip, because the relay has already read their
 * events and is still sending them. Each range is a long run of consecutive values of the column
 * {@code position}. During a backlog, a read that skips these ranges examines only a quarter as
 * many rows.
 */
final class KnownRanges {

  private static final int MIN_LENGTH = 100;
  private static final int MAX_RANGES = 20;

  /** The first and the last event of each range. */
  private final List<Event> ends = new ArrayList<>();

  private int size;

  KnownRanges(List<Event> known) {
    List<Event> sorted = known.stream().sorted(Event.ORDER).toList();
    for (int first = 0, next = 1; next <= sorted.size() && ends.size() < 2 * MAX_RANGES; next++) {
      if (next == sorted.size()
          || sorted.get(next).position() != sorted.get(next - 1).position() + 1) {
        if (next - first >= MIN_LENGTH) {
          size += next - first;
          ends.addAll(List.of(sorted.get(first), sorted.get(next - 1)));
        }
        first = next;
      }
    }
  }

  /** The number of events in the ranges. */
  int size() {
    return size;
  }

  /** Conditions that exclude the ranges, to append to a WHERE clause. */
  String excluded() {
    StringBuilder sql = new StringBuilder();
    for (int i = 0; i < ends.size(); i += 2) {
      sql.append(
          " AND (position < %s OR position > %s)"
              .formatted(ends.get(i).position(), ends.get(i + 1).position()));
    }
    return sql.toString();
  }

  /**
   * Whether the first and last event of each range still have their positions. If they do not, new
   * events may have reused the positions, for example after a TRUNCATE, and a query that excluded
   * the ranges may have missed those new events. Call this method after that query.
   */
  boolean stillExist(Sql sql, Table outbox) throws SQLException {
    return ends.isEmpty()
        || Set.copyOf(
                sql.query(
                    "SELECT id FROM %s WHERE position IN (%s)"
                        .formatted(
                            outbox, Sql.numbers(ends.stream().map(Event::position).toList())),
                    row -> row.getString(1)))
            .equals(ends.stream().map(Event::id).collect(Collectors.toSet()));
  }
}
