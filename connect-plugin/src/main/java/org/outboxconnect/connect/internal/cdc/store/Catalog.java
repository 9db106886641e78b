package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.change.Column;

/** Answers the CDC relay's questions about the tables whose changes arrive through the slot. */
public interface Catalog {

  /** The columns of an outbox, by name. */
  Map<String, Column> columns(String schema, String table) throws SQLException;

  /**
   * Whether a table that is not listed in {@code outbox_registry} may nevertheless be an outbox, so
   * that its rows are events.
   */
  boolean mayBeOutbox(String schema, String table, List<String> columns) throws SQLException;

  /**
   * Whether a table that is not listed in {@code outbox_registry} is merely a copy of an outbox,
   * such as a backup or an archive. Such a copy is in the publication only because the publication
   * includes all tables of the database or of a schema.
   *
   * @param transactionId the transaction that has inserted into the table
   */
  boolean isCopy(String schema, String table, long transactionId)
      throws SQLException, InterruptedException;
}
