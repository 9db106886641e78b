package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;

/**
 * Detects that the sequence of the outbox's {@code position} column was reset, so that positions
 * are being reused. There are two kinds of reset. A restart, as with {@code ALTER SEQUENCE ...
 * RESTART}, gives the sequence a new data file. This class notices the new file even after the
 * sequence has passed its previous value. A call of {@code setval} keeps the data file. This class
 * notices that kind of reset only while the sequence's value is lower than at the previous check.
 *
 * <p>This class also checks whether the WAL has been flushed, which tells the relay whether the
 * rows that it has just read are durable. The query for the sequence runs after every read of the
 * outbox anyway, so that query makes both checks.
 */
final class SequenceWatch {

  private final OutboxTable table;
  private final PreparedStatement query;
  private long file;
  private long last = Long.MIN_VALUE;
  private boolean isFlushed;

  SequenceWatch(Connection connection, OutboxTable table, boolean readsWal) throws SQLException {
    this.table = table;
    String flushed = readsWal ? "pg_current_wal_flush_lsn()" : "NULL";
    this.query =
        connection.prepareStatement(
            """
            SELECT to_regclass(?)::oid::bigint, pg_relation_filenode(tableoid)::bigint,
              CASE WHEN is_called THEN last_value ELSE last_value - 1 END,
              ?::pg_lsn <= %s AND current_setting('synchronous_standby_names') = ''
            FROM %s
            """
                .formatted(flushed, table.sequence()));
    query.setString(1, table.name());
    wasReset(null);
  }

  /**
   * Whether the sequence was reset since the previous call.
   *
   * @param walEnd the end of the WAL at the last read of the outbox, or null if it is unknown.
   *     After this call, {@link #isFlushed} reports whether the WAL is durable up to this LSN.
   * @throws UnusableTableException if the name of the table now belongs to another table
   */
  boolean wasReset(@Nullable String walEnd) throws SQLException {
    query.setString(2, walEnd);
    try (ResultSet row = query.executeQuery()) {
      row.next();
      if (row.getLong(1) != table.oid()) {
        throw table.replaced();
      }
      boolean reset = row.getLong(2) != file || row.getLong(3) < last;
      file = row.getLong(2);
      last = row.getLong(3);
      isFlushed = row.getBoolean(4);
      return reset;
    }
  }

  /**
   * Whether the WAL was durable up to the LSN that was passed to the last call of {@link
   * #wasReset}. The result is always false with a synchronous standby, because the standby may
   * still lack WAL that the primary has flushed.
   */
  boolean isFlushed() {
    return isFlushed;
  }

  /**
   * Whether the connection may call the functions that return the WAL's insert and flush positions.
   * Some managed servers refuse those calls. This method also returns false if the connection is
   * lost. The caller still learns of the lost connection, because its next statement fails.
   */
  static boolean hasWalFunctions(Connection connection) {
    try {
      Queries.run(connection, "SELECT pg_current_wal_insert_lsn(), pg_current_wal_flush_lsn()");
      return true;
    } catch (SQLException refused) {
      return false;
    }
  }
}
