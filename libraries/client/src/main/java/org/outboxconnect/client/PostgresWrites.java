package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.OutboxWriter.Command;

/** A way to write validated events to PostgreSQL. Implementations are thread-safe. */
sealed interface PostgresWrites permits FunctionWrites, OneTableWrites {

  /** Returns the statements that write the events, for a driver other than JDBC. */
  List<Command> commands(EventColumns columns);

  /** Writes the events in the connection's transaction. */
  void execute(Connection connection, EventColumns columns) throws SQLException;

  /**
   * Returns the exception to throw for a failed write.
   *
   * @param what describes the failed call in the error message, for example "append 3 events"
   * @throws SQLException with the SQLSTATE of the failure, if there is nothing to add to the
   *     server's error; see {@link ServerRefusal#explain(SQLException, Call)}
   */
  OutboxException explain(SQLException failure, EventColumns columns, String what)
      throws SQLException;
}
