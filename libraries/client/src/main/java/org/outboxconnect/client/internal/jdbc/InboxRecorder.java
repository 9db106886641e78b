package org.outboxconnect.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;

/** Writes the inbox rows of one consumer. Thread-safe. */
public interface InboxRecorder {

  /**
   * Inserts the IDs that are new, and returns an outcome for each ID, in the order of the IDs. The
   * argument {@code what} describes the messages for use in an error message.
   */
  List<InboxOutcome> insertAll(Connection connection, List<UUID> ids, String what)
      throws SQLException;

  /** Deletes the consumer's rows with these IDs. */
  void deleteAll(Connection connection, List<UUID> ids) throws SQLException;

  /** Inserts one ID, if it is new. */
  default InboxOutcome insert(Connection connection, UUID id, String what) throws SQLException {
    return insertAll(connection, List.of(id), what).get(0);
  }
}
