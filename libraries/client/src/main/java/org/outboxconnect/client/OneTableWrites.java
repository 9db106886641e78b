package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.client.OutboxWriter.Command;
import org.outboxconnect.client.internal.jdbc.OneTableSql;
import org.outboxconnect.client.internal.jdbc.OneTableSql.Statements;
import org.outboxconnect.client.internal.jdbc.Pgjdbc;
import org.outboxconnect.client.internal.jdbc.TableName;
import org.outboxconnect.client.internal.jdbc.TextArrays;

/**
 * Writes events in the one-table setup, in which the database has only the outbox table and no
 * write functions. This class sends an {@code INSERT}, which Debezium reads from the WAL. Unless
 * the mode is {@code RETAINED}, it then deletes the same rows.
 */
final class OneTableWrites implements PostgresWrites {

  private final TableName table;
  private final boolean retainsRows;
  private final Form oneEvent;
  private final Form lists;

  /**
   * The {@code INSERT} and the {@code DELETE} in one of two forms. The form for one event takes
   * single values as parameters, and the form for a list of events takes arrays.
   *
   * @param both the two statements in one text, which pgjdbc sends in one round trip
   */
  private record Form(Statements statements, String both, boolean takesArrays) {
    Form(Statements statements, boolean takesArrays) {
      this(statements, statements.insert() + "; " + statements.delete(), takesArrays);
    }
  }

  OneTableWrites(TableName table, OutboxMode mode) {
    this.table = table;
    this.retainsRows =
        switch (mode) {
          case TRANSIENT -> false;
          case RETAINED -> true;
          case WAL_MESSAGE ->
              throw new IllegalStateException(
                  "Mode WAL_MESSAGE does not work with oneTable(), because the connector of the one-table setup reads only rows. [Hint: use mode TRANSIENT or RETAINED, or the full installation]");
        };
    this.oneEvent = new Form(OneTableSql.forOneEvent(table), false);
    this.lists = new Form(OneTableSql.forLists(table), true);
  }

  /**
   * Returns the statements for a caller that executes them itself. Each statement checks on the
   * server that it has changed one row for each event, because the caller cannot be relied on to
   * read the row counts.
   */
  @Override
  public List<Command> commands(EventColumns columns) {
    String[] ids = idsOf(columns);
    Command insert = new Command(OneTableSql.counted(lists.statements.insert()), withIds(columns));
    Command delete = new Command(OneTableSql.counted(lists.statements.delete()), List.of(ids, ids));
    return retainsRows ? List.of(insert) : List.of(insert, delete);
  }

  @Override
  public void execute(Connection connection, EventColumns columns) throws SQLException {
    Form form = columns.size() == 1 ? oneEvent : lists;
    if (retainsRows) {
      run(connection, form.statements.insert(), columns.arrays(), form);
    } else if (Pgjdbc.drives(connection)) {
      run(connection, form.both, withIds(columns), form);
    } else {
      run(connection, form.statements.insert(), columns.arrays(), form);
      run(connection, form.statements.delete(), List.<String[]>of(idsOf(columns)), form);
    }
  }

  private static String[] idsOf(EventColumns columns) {
    return columns.arrays().get(0);
  }

  /**
   * Returns the arrays of the six inserted columns, followed by the array of event IDs once more.
   * The last array is the parameter of the {@code DELETE}, or of the check of the row count.
   */
  private static List<String[]> withIds(EventColumns columns) {
    List<String[]> parameters = new ArrayList<>(columns.arrays());
    parameters.add(idsOf(columns));
    return List.copyOf(parameters);
  }

  /** Runs the SQL, each statement of which must change one row for each event. */
  private static void run(Connection connection, String sql, List<String[]> parameters, Form form)
      throws SQLException {
    int events = parameters.get(0).length;
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      if (form.takesArrays) {
        TextArrays.bind(connection, statement, parameters);
      } else {
        for (int i = 0; i < parameters.size(); i++) {
          statement.setString(i + 1, parameters.get(i)[0]);
        }
      }
      statement.execute();
      do {
        if (statement.getUpdateCount() != events) {
          abort(connection);
        }
      } while (statement.getMoreResults() || statement.getUpdateCount() != -1);
    }
  }

  /**
   * Aborts the transaction, so that a caller who ignores the error cannot commit without events.
   */
  private static void abort(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(OneTableSql.ABORT);
    }
  }

  @Override
  public OutboxException explain(SQLException failure, EventColumns columns, String what)
      throws SQLException {
    return OneTableRefusal.explain(failure, table, columns.ids(), what);
  }
}
