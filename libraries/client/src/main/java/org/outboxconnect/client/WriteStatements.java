package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.outboxconnect.client.OutboxWriter.Command;
import org.outboxconnect.contract.internal.postgresql.Installations;

/** The SQL that writes validated events. */
final class WriteStatements {

  private static final String MIGRATIONS = "schema/migrations/outbox";
  private static final String GRANT =
      "run outboxctl install --writer with the role of this connection, or grant it "
          + Installations.role("writer")
          + " in this database; after creating an"
          + " outbox, run schema/admin/1_roles.sql; see docs/guides/security.md";

  /** In the order of the keys, so that two calls cannot deadlock each other. */
  private static final String LOCK =
      "SELECT pg_catalog.count(pg_catalog.pg_advisory_xact_lock(key)) FROM (SELECT DISTINCT"
          + " pg_catalog.hashtextextended('outbox ' || type || ' ' || id, 0) AS key"
          + " FROM ROWS FROM (pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[])) AS aggregate (type, id) ORDER BY key) AS keys";

  private final String function;
  private final boolean locksAggregates;
  private final BiPredicate<String, String> isHeld;
  private final String sql;

  WriteStatements(String function, boolean locksAggregates) {
    this(function, locksAggregates, (type, id) -> false);
  }

  private WriteStatements(
      String function, boolean locksAggregates, BiPredicate<String, String> isHeld) {
    this.isHeld = isHeld;
    this.function = function;
    this.locksAggregates = locksAggregates;
    // One text for one event and for many, so that the driver prepares it once. The casts let
    // PostgreSQL, not the driver, turn text into uuid and jsonb: Vert.x accepts strings only for
    // a parameter whose type is text[]. The ids are known here: the
    // function sees to it that each event is written, and their number is enough of an answer.
    sql =
        "SELECT pg_catalog.cardinality(%s(?::text[]::uuid[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[]))"
            .formatted(function);
  }

  boolean locksAggregates() {
    return locksAggregates;
  }

  WriteStatements withoutLocks(BiPredicate<String, String> held) {
    return new WriteStatements(function, locksAggregates, isHeld.or(held));
  }

  List<Command> commands(EventColumns columns) {
    Command write = new Command(sql, columns.arguments());
    return locksAggregates
        ? List.of(new Command(LOCK, toLock(columns.aggregates())), write)
        : List.of(write);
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
   * @param what the call, as in "append 3 events"
   */
  void execute(Connection connection, EventColumns columns, String what) throws SQLException {
    try {
      for (Command command : commands(columns)) {
        execute(connection, command);
      }
    } catch (SQLException e) {
      Call call = new Call(what, "function " + function, MIGRATIONS, GRANT, columns.ids());
      throw ServerRefusal.explain(e, call, columns.firstBinary(), columns.topics());
    }
  }

  private static void execute(Connection connection, Command command) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(command.sql())) {
      int position = 0;
      for (String[] array : command.parameters()) {
        // pgjdbc sends an array of strings in binary form, so nothing is escaped or parsed.
        statement.setArray(++position, connection.createArrayOf("text", array));
      }
      statement.execute();
    }
  }
}
