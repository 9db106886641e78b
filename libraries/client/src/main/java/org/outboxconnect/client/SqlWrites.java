package org.outboxconnect.client;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.jdbc.TableName;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/** Inserts validated events on a database other than PostgreSQL. Thread-safe. */
final class SqlWrites {

  private static final int MAX_ROWS = 250;

  /**
   * A multi-row INSERT is sent as soon as its values have this many characters. The event that
   * reaches the limit is still included, as the statement's last row.
   */
  private static final int MAX_CHARACTERS = 250_000;

  private final String name;
  private final @Nullable String unsupported;
  private final SqlChecks checks = new SqlChecks();
  private volatile @Nullable Table parsed;

  SqlWrites(TableName table, boolean locksAggregates, boolean isOneTable) {
    this.name = table.unquoted();
    this.unsupported = unsupported(locksAggregates, isOneTable);
  }

  /**
   * Returns an error message if one of the writer's settings works only on PostgreSQL. Returns null
   * if all settings are supported.
   */
  private static @Nullable String unsupported(boolean locksAggregates, boolean isOneTable) {
    if (locksAggregates) {
      return "lockAggregates needs PostgreSQL. [Hint: update or lock the aggregate's row before you append]";
    }
    if (isOneTable) {
      return "oneTable needs PostgreSQL. [Hint: remove it, and install the outbox for this database as in docs/guides/other-sql-databases.md]";
    }
    return null;
  }

  /** Inserts the events. Any failure rolls the transaction back. */
  void execute(Sql sql, EventColumns columns, String what) throws SQLException {
    try {
      write(sql, columns, what);
    } catch (SQLException e) {
      throw SqlRefusal.explain(sql.connection(), e, what);
    } catch (RuntimeException e) {
      SqlRefusal.rollBack(sql.connection());
      throw e;
    }
  }

  private void write(Sql sql, EventColumns columns, String what) throws SQLException {
    if (unsupported != null) {
      throw SqlRefusal.refuse(sql.connection(), what, unsupported);
    }
    Table table = parsed == null ? Table.outbox(name) : parsed;
    parsed = table;
    // Check the table before the insert, because a table that does not support transactions would
    // keep the row despite a rollback.
    checks.requireSound(sql, table, what, () -> {});
    List<String[]> arrays = columns.arrays();
    List<String> values = new ArrayList<>();
    long characters = 0;
    for (int event = 0, first = 0; event < columns.size(); event++) {
      for (String[] column : arrays) {
        values.add(column[event]);
        characters += column[event].length();
      }
      int rows = event + 1 - first;
      if (event + 1 == columns.size() || rows == MAX_ROWS || characters >= MAX_CHARACTERS) {
        if (!sql.insertIfAbsent(
            "INSERT INTO "
                + table
                + " (id, aggregate_type, aggregate_id, event_type, payload, headers) VALUES (?, ?, ?, ?, ?, ?)"
                + ", (?, ?, ?, ?, ?, ?)".repeat(rows - 1),
            values)) {
          throw duplicate(sql, table, columns.ids(), first, event, what);
        }
        values.clear();
        characters = 0;
        first = event + 1;
      }
    }
  }

  private static OutboxException duplicate(
      Sql sql, Table table, List<String> ids, int first, int last, String what)
      throws SQLException {
    int index = first;
    while (index < last
        && sql.number(
                "SELECT position FROM %s WHERE id = ? %s"
                    .formatted(table, sql.dialect().forUpdate()),
                ids.get(index))
            .isEmpty()) {
      index++;
    }
    return new DuplicateEventException(
        "Cannot %s: event [index %d, id %s] is already in the outbox. %s [Hint: if this is a retried request, do not append the event again; otherwise omit the id to have a new one generated]"
            .formatted(what, index, ids.get(index), SqlRefusal.rollBack(sql.connection())),
        new SQLException("The key already exists", SqlFailure.DUPLICATE_KEY.sqlState()),
        index,
        UUID.fromString(ids.get(index)));
  }
}
