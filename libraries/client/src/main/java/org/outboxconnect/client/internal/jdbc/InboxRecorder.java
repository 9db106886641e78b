package org.outboxconnect.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable;

/**
 * Writes the inbox rows of one consumer in an SQL database. The argument {@code what} describes the
 * messages for an error message. Thread-safe.
 */
public interface InboxRecorder {

  /** See {@link InboxTable#insert}. */
  Set<UUID> insert(Connection connection, List<InboxEntry> entries, String what)
      throws SQLException;

  /** See {@link InboxTable#read}. */
  Map<UUID, InboxEntry.Hashes> read(Connection connection, List<UUID> ids, String what)
      throws SQLException;

  /** Deletes the consumer's rows with these IDs. */
  void deleteAll(Connection connection, List<UUID> ids) throws SQLException;

  /** Returns the consumer's rows in this connection's transaction. */
  default InboxTable<SQLException> on(Connection connection, String what) {
    return new InboxTable<>() {
      @Override
      public Set<UUID> insert(List<InboxEntry> entries) throws SQLException {
        return InboxRecorder.this.insert(connection, entries, what);
      }

      @Override
      public Map<UUID, InboxEntry.Hashes> read(List<UUID> ids) throws SQLException {
        return InboxRecorder.this.read(connection, ids, what);
      }

      @Override
      public SQLException conflict(String problem) {
        return new SQLTransactionRollbackException(
            "Cannot %s: %s. [Hint: retry the whole transaction]".formatted(what, problem), "40001");
      }
    };
  }
}
