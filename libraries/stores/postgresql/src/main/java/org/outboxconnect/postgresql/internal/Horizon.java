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
 * transactions commit, so row 10 can become visible after row 11.
 *
 * <p>A transaction that inserts a row locks the table before the row gets its position, and keeps
 * the lock until the commit is visible. This class uses these locks. It first reads the last
 * assigned position, which it calls the <i>candidate</i>. It then lists the transactions that hold
 * such a lock. Any uncommitted row up to the candidate must belong to one of these transactions.
 * When they have all ended, the candidate therefore becomes the tracked position.
 *
 * <p>Transactions that only read, or that write only to other tables, do not hold back the tracked
 * position, however old they are.
 */
final class Horizon {

  /**
   * The prefix by which {@code pg_locks.virtualtransaction} identifies the locks of a transaction
   * that is prepared for two-phase commit. No server process holds those locks.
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

  /**
   * Discards the tracked position and the candidate. Call it after the table's sequence has been
   * reset.
   */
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
      // get another virtualtransaction. The transaction would then seem to have ended, although it
      // has not committed. The position therefore does not advance while any prepared transaction
      // holds the lock on the table.
      boolean prepared = now.stream().anyMatch(writer -> writer.startsWith(PREPARED));
      if (now.isEmpty()) {
        position = last;
      } else if (!prepared && Collections.disjoint(writers, now)) {
        position = candidate;
      } else {
        // Keep the candidate, which becomes the position once the transactions in the set "writers"
        // have ended.
        return;
      }
      candidate = last;
      writers = now;
    }
  }
}
