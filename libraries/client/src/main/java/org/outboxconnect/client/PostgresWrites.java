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
   * @param what the call, as in "append 3 events"
   * @throws SQLException as {@link ServerRefusal#explain(SQLException, Call)} does
   */
  OutboxException explain(SQLException failure, EventColumns columns, String what)
      throws SQLException;
}
