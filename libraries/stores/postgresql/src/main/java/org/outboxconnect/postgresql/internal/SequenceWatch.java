package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * Detects that positions are being reused. A restarted sequence has a new file, so a restart is
 * detected even after the sequence has passed its previous value. {@code setval} keeps the file,
 * and is detected only while the value is lower than before.
 */
final class SequenceWatch {

  private final OutboxTable table;
  private final PreparedStatement query;
  private long file;
  private long last = Long.MIN_VALUE;

  SequenceWatch(Connection connection, OutboxTable table) throws SQLException {
    this.table = table;
    this.query =
        connection.prepareStatement(
            """
            SELECT to_regclass(?)::oid::bigint, pg_relation_filenode(tableoid)::bigint,
              CASE WHEN is_called THEN last_value ELSE last_value - 1 END
            FROM %s
            """
                .formatted(table.sequence()));
    query.setString(1, table.name());
    wasReset();
  }

  /**
   * Whether the sequence was reset since the previous call.
   *
   * @throws UnusableTableException if the name of the table now belongs to another table
   */
  boolean wasReset() throws SQLException {
    try (ResultSet row = query.executeQuery()) {
      row.next();
      if (row.getLong(1) != table.oid()) {
        throw table.replaced();
      }
      boolean reset = row.getLong(2) != file || row.getLong(3) < last;
      file = row.getLong(2);
      last = row.getLong(3);
      return reset;
    }
  }
}
