package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.change.Column;

/** What the database knows about the tables and messages that a stream carries. */
public interface Catalog {

  /**
   * The installations, which are the quoted schemas in which the migrations ran, as {@link
   * #findInstallations} last saw them.
   */
  List<String> installations();

  /**
   * Searches for the installations again. There can be several, because each tenant schema may have
   * run its own migrations.
   */
  void findInstallations() throws SQLException;

  /** The columns of an outbox, by name. */
  Map<String, Column> columns(String schema, String table) throws SQLException;

  /** Whether the rows of a table that no registry lists can be events. */
  boolean mayBeOutbox(String schema, String table, List<String> columns) throws SQLException;

  /**
   * Whether a table that no registry lists is a backup or an archive, which is in the publication
   * only because that publication includes all tables.
   *
   * @param transactionId the transaction that has inserted into the table
   */
  boolean isCopy(String schema, String table, long transactionId)
      throws SQLException, InterruptedException;

  /**
   * The latest commit time up to which logical decoding messages with this prefix are meant for
   * this slot. Every slot receives every message, so the relay has to filter them.
   */
  double messagesUntilMicros(String prefix) throws SQLException;
}
