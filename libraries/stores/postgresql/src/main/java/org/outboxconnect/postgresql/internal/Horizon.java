package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.outboxconnect.contract.internal.Queries;

/**
 * Tracks the position up to which no further row can appear in the outbox table. A row's
 * <i>position</i> is its number from the table's sequence. Positions are assigned before
 * transactions commit, so a smaller one can become visible after a larger one.
 *
 * <p>A transaction that inserts holds a lock on the table from before it gets its position until
 * after its commit is visible. So this class reads the last assigned position, and then the
 * transactions that hold such a lock. When all of them have ended, no row up to that position is
 * uncommitted. Transactions that only read, or write elsewhere, don't count, however old they are.
 */
final class Horizon {

  /**
   * The prefix of {@code virtualtransaction} in the locks of a prepared transaction, which no
   * process holds.
   */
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

  /** The highest position up to which no further row can appear. */
  long position() {
    return position;
  }

  /** Discards what was learned before the sequence was reset. */
  void reset() {
    position = Long.MIN_VALUE;
    candidate = Long.MIN_VALUE;
    writers = Set.of();
  }

  /** Advances the position if the transactions that were writing have ended. */
  void advance() throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      // The two queries run one after the other, so the last position is read before the locks.
      statement.execute();
      long last = Queries.map(statement.getResultSet(), row -> row.getLong(1)).get(0);
      statement.getMoreResults();
      Set<String> now =
          new HashSet<>(Queries.map(statement.getResultSet(), row -> row.getString(1)));
      // While a transaction is being prepared, its locks move from its process to no process, and
      // get another virtualtransaction. It would then seem to have ended, so the position does not
      // advance while a prepared transaction holds the lock.
      boolean prepared = now.stream().anyMatch(writer -> writer.startsWith(PREPARED));
      if (now.isEmpty()) {
        position = last;
      } else if (!prepared && Collections.disjoint(writers, now)) {
        position = candidate;
      } else {
        // Keep the candidate, which becomes the position once the transactions in writers have
        // ended.
        return;
      }
      candidate = last;
      writers = now;
    }
  }
}
