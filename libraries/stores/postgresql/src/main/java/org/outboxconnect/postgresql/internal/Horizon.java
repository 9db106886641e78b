package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.outboxconnect.contract.internal.Queries;

/**
 * Up to which position no further row can appear. Positions are given out before transactions
 * commit, so that a smaller one can come after a larger one.
 *
 * <p>Whoever inserts holds a lock on the table from before it gets its position until after its
 * commit can be seen. So: note the last position that was given out, then who holds such a lock.
 * When all of them have ended, nothing up to that position is open any more. Transactions that only
 * read, or write elsewhere, don't count, however old they are.
 */
final class Horizon {

  /** In PostgreSQL, what a prepared transaction holds is held by no process. */
  private static final String PREPARED = "-1/";

  private final Connection connection;
  private final String query;
  private long position = Long.MIN_VALUE;
  private long candidate = Long.MIN_VALUE;
  private Set<String> writers = Set.of();

  Horizon(Connection connection, OutboxTable table) {
    this.connection = connection;
    this.query =
        """
        SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s;
        SELECT virtualtransaction FROM pg_locks
        WHERE locktype = 'relation' AND relation = %d AND mode = 'RowExclusiveLock' AND granted
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
          AND pid IS DISTINCT FROM pg_backend_pid()
        """
            .formatted(table.sequence(), table.oid());
  }

  /** The last position that is known to be settled. */
  long position() {
    return position;
  }

  /** Discards what was learned before the sequence was reset. */
  void reset() {
    position = Long.MIN_VALUE;
    candidate = Long.MIN_VALUE;
    writers = Set.of();
  }

  /** Moves it if the writers have ended. */
  void advance() throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      statement.execute(); // the first query has ended before the second begins
      long last = Queries.map(statement.getResultSet(), row -> row.getLong(1)).get(0);
      statement.getMoreResults();
      Set<String> now =
          new HashSet<>(Queries.map(statement.getResultSet(), row -> row.getString(1)));
      // While one is being prepared, its locks pass from its process to no process.
      boolean prepared = now.stream().anyMatch(writer -> writer.startsWith(PREPARED));
      if (now.isEmpty()) {
        position = last;
      } else if (!prepared && Collections.disjoint(writers, now)) {
        position = candidate;
      } else {
        return; // the same candidate goes on waiting
      }
      candidate = last;
      writers = now;
    }
  }
}
