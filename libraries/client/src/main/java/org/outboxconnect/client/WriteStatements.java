package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.outboxconnect.client.OutboxWriter.Command;
import org.outboxconnect.client.internal.jdbc.TextArrays;

/**
 * The statements that one call of {@link OutboxWriter} runs on PostgreSQL. If the writer locks
 * aggregates, the first statement takes an advisory lock on the aggregate of each event. The other
 * statements write the events.
 */
final class WriteStatements {

  /**
   * The statement that takes an advisory lock on each aggregate. It takes the locks in the order of
   * their numeric keys, so that two calls cannot deadlock each other.
   */
  private static final String LOCK =
      "SELECT pg_catalog.count(pg_catalog.pg_advisory_xact_lock(key)) FROM (SELECT DISTINCT"
          + " pg_catalog.hashtextextended('outbox ' || type || ' ' || id, 0) AS key"
          + " FROM ROWS FROM (pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[])) AS aggregate (type, id) ORDER BY key) AS keys";

  private final PostgresWrites writes;
  private final boolean locksAggregates;
  private final BiPredicate<String, String> isHeld;

  WriteStatements(PostgresWrites writes, boolean locksAggregates) {
    this(writes, locksAggregates, (type, id) -> false);
  }

  private WriteStatements(
      PostgresWrites writes, boolean locksAggregates, BiPredicate<String, String> isHeld) {
    this.writes = writes;
    this.locksAggregates = locksAggregates;
    this.isHeld = isHeld;
  }

  boolean locksAggregates() {
    return locksAggregates;
  }

  /**
   * Returns a copy of this object that does not lock certain aggregates. A caller needs such a copy
   * if, for example, its outer transaction already holds the advisory locks of those aggregates.
   *
   * @param held receives an aggregate's type and ID, and returns true if that aggregate must not be
   *     locked
   */
  WriteStatements withoutLocks(BiPredicate<String, String> held) {
    return new WriteStatements(writes, locksAggregates, isHeld.or(held));
  }

  List<Command> commands(EventColumns columns) {
    List<Command> commands = new ArrayList<>();
    if (locksAggregates) {
      commands.add(new Command(LOCK, toLock(columns.aggregates())));
    }
    commands.addAll(writes.commands(columns));
    return List.copyOf(commands);
  }

  private List<String[]> toLock(List<String[]> typesAndIds) {
    String[] types = typesAndIds.get(0);
    String[] ids = typesAndIds.get(1);
    int[] rows =
        IntStream.range(0, ids.length).filter(i -> !isHeld.test(types[i], ids[i])).toArray();
    return typesAndIds.stream()
        .map(column -> IntStream.of(rows).mapToObj(i -> column[i]).toArray(String[]::new))
        .toList();
  }

  /**
   * Locks the events' aggregates if the writer is configured to do so, and writes the events.
   *
   * @param what describes the call in error messages, for example "append 3 events"
   */
  void execute(Connection connection, EventColumns columns, String what) throws SQLException {
    try {
      if (locksAggregates) {
        TextArrays.execute(connection, LOCK, toLock(columns.aggregates()));
      }
      writes.execute(connection, columns);
    } catch (SQLException e) {
      throw writes.explain(e, columns, what);
    }
  }
}
