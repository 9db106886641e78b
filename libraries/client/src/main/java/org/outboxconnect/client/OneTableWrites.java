package org.outboxconnect.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.outboxconnect.client.OutboxWriter.Command;
import org.outboxconnect.client.internal.jdbc.OneTableSql;
import org.outboxconnect.client.internal.jdbc.OneTableSql.Commands;
import org.outboxconnect.client.internal.jdbc.OneTableSql.Statements;
import org.outboxconnect.client.internal.jdbc.Pgjdbc;
import org.outboxconnect.client.internal.jdbc.SlotCheck;
import org.outboxconnect.client.internal.jdbc.SlotCheck.State;
import org.outboxconnect.client.internal.jdbc.TableName;
import org.outboxconnect.client.internal.jdbc.TextArrays;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.OneTable;

/**
 * Writes events in the one-table setup, in which the database has only the outbox table and no
 * write functions. This class sends an {@code INSERT}, which the connector reads from the WAL.
 * Unless the mode is {@code RETAINED}, it then deletes the same rows. If no slot would carry the
 * rows, they stay in the table with a mark.
 */
final class OneTableWrites implements PostgresWrites {

  private static final Logger LOG = System.getLogger(OutboxWriter.class.getName());
  private static final long NANOS_BETWEEN_WARNINGS = Duration.ofMinutes(1).toNanos();

  /** Counts the writes of all writers, because a service may build a writer for each call. */
  private static final AtomicLong WRITES = new AtomicLong();

  private final TableName table;
  private final SlotCheck slots;
  private final boolean retainsRows;
  private final OneTableSql sql;
  private final Form oneEvent;
  private final Form lists;
  private final Commands commands;
  private final AtomicLong nextWarning = new AtomicLong(System.nanoTime());

  /**
   * The statements in one of two forms. The form for one event takes single values as parameters,
   * and the form for a list of events takes arrays.
   *
   * @param both the {@code INSERT} and the statement that follows it in one text, which pgjdbc
   *     sends in one round trip
   */
  private record Form(Statements statements, String both, boolean takesArrays) {
    void bind(Connection connection, PreparedStatement statement, List<String[]> parameters)
        throws SQLException {
      if (takesArrays) {
        TextArrays.bind(connection, statement, parameters);
      } else {
        for (int i = 0; i < parameters.size(); i++) {
          statement.setString(i + 1, parameters.get(i)[0]);
        }
      }
    }
  }

  OneTableWrites(TableName table, SlotCheck slots, OutboxMode mode) {
    this.table = table;
    this.slots = slots;
    this.retainsRows = mode == OutboxMode.RETAINED;
    this.sql = new OneTableSql(table, slots, retainsRows);
    this.oneEvent = form(sql.forOneEvent(), false);
    this.lists = form(sql.forLists(), true);
    this.commands = sql.commands();
  }

  private Form form(Statements statements, boolean takesArrays) {
    String both =
        retainsRows
            ? statements.insertIfCarried() + "; " + sql.checkPartitions()
            : statements.insert() + "; " + statements.deleteIfCarried();
    return new Form(statements, both, takesArrays);
  }

  @Override
  public List<Command> commands(EventColumns columns) {
    String[] ids = idsOf(columns);
    Command insert = new Command(commands.insert(), columns.arrays());
    Command delete = new Command(commands.delete(), List.of(ids, ids));
    Command settle = new Command(commands.settle(), List.of());
    return retainsRows ? List.of(insert, settle) : List.of(insert, delete, settle);
  }

  @Override
  public void execute(Connection connection, EventColumns columns) throws SQLException {
    Form form = columns.size() == 1 ? oneEvent : lists;
    if (retainsRows) {
      insert(connection, columns, form);
    } else {
      insertAndDelete(connection, columns, form);
    }
  }

  /** Checks the slot before the insert, because this role may be unable to delete a row. */
  private void insert(Connection connection, EventColumns columns, Form form) throws SQLException {
    boolean sendsBoth = Pgjdbc.drives(connection);
    String first = sendsBoth ? form.both : form.statements.insertIfCarried();
    boolean isInserted = tryToInsert(connection, first, columns, form);
    if (!isInserted) {
      State state = Queries.one(connection, sql.state(), OneTableWrites::stateOf);
      if (state.keepsRows()) {
        keep(connection, columns, form, state);
      } else {
        change(connection, form.statements.insert(), columns.arrays(), form);
      }
    }
    if (!sendsBoth || !isInserted) {
      Queries.one(connection, sql.checkPartitions(), row -> row.getBoolean(1));
    }
  }

  /** Runs the SQL, whose first statement must insert one row for each event, or none at all. */
  private static boolean tryToInsert(
      Connection connection, String sql, EventColumns columns, Form form) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      form.bind(connection, statement, columns.arrays());
      statement.execute();
      int inserted = statement.getUpdateCount();
      if (inserted != 0 && inserted != columns.size()) {
        abort(connection);
      }
      return inserted != 0;
    }
  }

  /** Checks the slot after the insert, so that no fault can begin unnoticed between the two. */
  private void insertAndDelete(Connection connection, EventColumns columns, Form form)
      throws SQLException {
    List<String[]> ids = List.<String[]>of(idsOf(columns));
    boolean isDeleted;
    if (Pgjdbc.drives(connection)) {
      List<String[]> parameters = new ArrayList<>(columns.arrays());
      parameters.addAll(ids);
      isDeleted = tryToChange(connection, form.both, parameters, form);
    } else {
      change(connection, form.statements.insert(), columns.arrays(), form);
      isDeleted = tryToChange(connection, form.statements.deleteIfCarried(), ids, form);
    }
    if (!isDeleted) {
      State state = deleteWithState(connection, ids, form);
      if (state.keepsRows()) {
        keep(connection, columns, form, state);
      }
    }
    if (WRITES.incrementAndGet() % OneTableSql.WRITES_PER_PLAN_CHECK == 0
        && Queries.query(connection, sql.hasOutgrownPlan(), row -> row.getBoolean(1)).get(0)) {
      Queries.execute(connection, OneTableSql.REPLAN);
    }
  }

  private static State deleteWithState(Connection connection, List<String[]> ids, Form form)
      throws SQLException {
    List<State> states = new ArrayList<>();
    try (PreparedStatement statement =
        connection.prepareStatement(form.statements.deleteWithState())) {
      form.bind(connection, statement, ids);
      try (ResultSet rows = statement.executeQuery()) {
        while (rows.next()) {
          states.add(stateOf(rows));
        }
      }
    }
    if (states.size() != ids.get(0).length) {
      abort(connection);
    }
    return states.get(0);
  }

  /** Inserts the rows with their mark, and says why at most once a minute. */
  private void keep(Connection connection, EventColumns columns, Form form, State state)
      throws SQLException {
    change(connection, form.statements.insertMarked(), columns.arrays(), form);
    long now = System.nanoTime();
    long due = nextWarning.get();
    if (now - due >= 0 && nextWarning.compareAndSet(due, now + NANOS_BETWEEN_WARNINGS)) {
      LOG.log(
          Level.WARNING,
          "Events stay in table %s until the setup is repaired, because %s. The writer expects %s. This is logged at most once a minute. [Hint: run %s with this table in the setting outbox.table_name, which also sends these events; if the connector uses other names, give them to oneTable(slot, publication). See docs/guides/one-table.md#rows-that-stay]"
              .formatted(table.quoted(), state.reason(), slots.expected(), OneTable.REPAIR));
    }
  }

  private static State stateOf(ResultSet row) throws SQLException {
    return State.valueOf(row.getString(1));
  }

  private static String[] idsOf(EventColumns columns) {
    return columns.arrays().get(0);
  }

  /** Runs a statement, which must change one row for each event. */
  private static void change(
      Connection connection, String sql, List<String[]> parameters, Form form) throws SQLException {
    if (!tryToChange(connection, sql, parameters, form)) {
      abort(connection);
    }
  }

  /**
   * Runs the SQL, and returns false if its last statement has changed no row. Apart from that, each
   * statement must change one row for each event.
   */
  private static boolean tryToChange(
      Connection connection, String sql, List<String[]> parameters, Form form) throws SQLException {
    int events = parameters.get(0).length;
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      form.bind(connection, statement, parameters);
      statement.execute();
      while (true) {
        int changed = statement.getUpdateCount();
        boolean isLast = !statement.getMoreResults() && statement.getUpdateCount() == -1;
        if (changed != events && !(isLast && changed == 0)) {
          abort(connection);
        }
        if (isLast) {
          return changed != 0;
        }
      }
    }
  }

  /**
   * Aborts the transaction, so that a caller who ignores the error cannot commit without events.
   */
  private static void abort(Connection connection) throws SQLException {
    Queries.execute(connection, OneTableSql.ABORT);
  }

  @Override
  public OutboxException explain(SQLException failure, EventColumns columns, String what)
      throws SQLException {
    return OneTableRefusal.explain(failure, table, columns.ids(), what);
  }
}
