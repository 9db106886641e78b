package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.client.OutboxWriter.Command;
import org.outboxconnect.client.internal.jdbc.Call;
import org.outboxconnect.client.internal.jdbc.TextArrays;
import org.outboxconnect.contract.internal.postgresql.Installations;

/**
 * Writes events by calling an SQL function, such as {@code outbox_write}. These write functions are
 * part of the full installation. They do not exist in the one-table setup, which has only the
 * outbox table.
 */
final class FunctionWrites implements PostgresWrites {

  private static final String MIGRATIONS = "schema/migrations/outbox";
  private static final String GRANT =
      "run outboxctl install --writer with the role of this connection, or grant it "
          + Installations.role("writer")
          + " in this database; after creating an"
          + " outbox, run schema/admin/1_roles.sql; see docs/guides/security.md";

  private static final String ONE_TABLE =
      "if the database should have only an outbox table, call oneTable() on the writer's builder instead, as in docs/guides/one-table.md";

  /**
   * Calls the write function's <em>array form</em>, which is the overload that takes one array per
   * column. The SQL text is the same for any number of events, so that the driver prepares it once.
   *
   * <p>The Vert.x client accepts an array of strings only for a parameter whose type is text[].
   * Every parameter is therefore cast to text[], and PostgreSQL, not the driver, converts the
   * strings to uuid and jsonb.
   *
   * <p>The function returns the event IDs. The writer already knows them, so the statement only
   * counts them.
   */
  private static final String ARRAY_FORM =
      "SELECT pg_catalog.cardinality(%s(?::text[]::uuid[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[]))";

  private static final String ROW_FORM =
      "SELECT %s(?::text, ?::text, ?::text, ?::jsonb, ?::jsonb, ?::uuid)";

  /**
   * An extra result column that can be appended to {@link #ARRAY_FORM}. The column says whether the
   * connection's role may also call the <em>row form</em>, which is the overload that takes the
   * values of one event. A DBA may have granted only the array form.
   */
  private static final String MAY_CALL_ROW_FORM =
      ", pg_catalog.has_function_privilege(pg_catalog.to_regprocedure(?::text || '(text, text, text, jsonb, jsonb, uuid)'), 'EXECUTE')";

  /**
   * How a single event is written. The write function has two overloads: the row form takes the
   * values of one event, and the array form takes one array per column. The row form costs the
   * server less.
   */
  private enum SingleEvents {
    UNDECIDED,
    ROW_FORM,
    ARRAY_FORM
  }

  /**
   * Identifies a database and a role. The address is the JDBC URL without its parameters. The
   * parameters are omitted because they can contain a password that keeps changing, which would
   * make one login look like many.
   */
  private record Login(String address, String role) {}

  private final String function;

  /**
   * The form that each login uses for single events. One writer can serve several roles and
   * databases, whose privileges differ.
   */
  private final Map<Login, SingleEvents> singleEvents;

  private final String arrayForm;
  private final String rowForm;

  FunctionWrites(String function) {
    this.function = function;
    this.singleEvents = new ConcurrentHashMap<>();
    this.arrayForm = ARRAY_FORM.formatted(function);
    this.rowForm = ROW_FORM.formatted(function);
  }

  @Override
  public List<Command> commands(EventColumns columns) {
    return List.of(new Command(arrayForm, columns.arguments()));
  }

  @Override
  public void execute(Connection connection, EventColumns columns) throws SQLException {
    List<String[]> arguments = columns.arguments();
    switch (fitsRowForm(columns) ? singleEventsOf(connection) : SingleEvents.ARRAY_FORM) {
      case UNDECIDED -> writeAndDecide(connection, arguments);
      case ROW_FORM -> writeRow(connection, arguments);
      case ARRAY_FORM -> TextArrays.execute(connection, arrayForm, arguments);
    }
  }

  @Override
  public OutboxException explain(SQLException failure, EventColumns columns, String what)
      throws SQLException {
    Call call = new Call(what, "function " + function, MIGRATIONS, GRANT, columns.ids(), ONE_TABLE);
    return ServerRefusal.explain(failure, call, columns.firstBinary(), columns.topics());
  }

  /**
   * Whether the row form can write these events. The row form takes only a single event.
   *
   * <p>One kind of single event still needs the array form: an event that has a JSON payload and
   * names its own topic. The write function has to measure the size of such a payload on the
   * original text. The array form receives that text, whereas the row form receives the payload
   * already converted to {@code jsonb}.
   */
  private static boolean fitsRowForm(EventColumns columns) {
    return columns.size() == 1
        && (columns.topics().get(0) == null || columns.firstBinary() != OutboxException.NO_EVENT);
  }

  private SingleEvents singleEventsOf(Connection connection) throws SQLException {
    return singleEvents.getOrDefault(login(connection), SingleEvents.UNDECIDED);
  }

  /**
   * Returns the connection's address and role, which the driver knows without asking the server.
   * Both are empty for a mock that has no metadata.
   */
  private static Login login(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    if (database == null) {
      return new Login("", "");
    }
    String address = String.valueOf(database.getURL()).split("\\?", 2)[0];
    return new Login(address, String.valueOf(database.getUserName()));
  }

  private void writeAndDecide(Connection connection, List<String[]> arguments) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(arrayForm + MAY_CALL_ROW_FORM)) {
      TextArrays.bind(connection, statement, arguments);
      statement.setString(arguments.size() + 1, function);
      statement.execute();
      try (ResultSet answer = statement.getResultSet()) {
        boolean mayCall = answer != null && answer.next() && answer.getBoolean(2);
        singleEvents.put(
            login(connection), mayCall ? SingleEvents.ROW_FORM : SingleEvents.ARRAY_FORM);
      }
    }
  }

  /**
   * Writes one event with the row form. The row form takes the ID as its last argument, whereas the
   * array form takes it first.
   */
  private void writeRow(Connection connection, List<String[]> arguments) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(rowForm)) {
      for (int position = 1; position < arguments.size(); position++) {
        statement.setString(position, arguments.get(position)[0]);
      }
      statement.setString(arguments.size(), arguments.get(0)[0]);
      statement.execute();
    } catch (SQLException failure) {
      if ("42501".equals(failure.getSQLState())) {
        // Permission was denied, for example after SET ROLE or a REVOKE. This write fails, and
        // later writes of this login use the array form.
        singleEvents.put(login(connection), SingleEvents.ARRAY_FORM);
      }
      throw failure;
    }
  }
}
