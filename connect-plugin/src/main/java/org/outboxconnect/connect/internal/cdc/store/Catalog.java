package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.change.Column;

/**
 * Answers the CDC relay's questions about the tables and the logical decoding messages that arrive
 * through the slot.
 */
public interface Catalog {

  /**
   * Returns the quoted names of the installations that {@link #findInstallations} last found. An
   * installation is a schema in which the outbox migrations ran.
   */
  List<String> installations();

  /**
   * Searches for the installations again. There can be several, because each tenant schema may have
   * run its own migrations.
   */
  void findInstallations() throws SQLException;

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

  /**
   * Returns the latest commit time that a logical decoding message with this prefix may have in
   * order to count as an event of this slot. The time is in microseconds since the epoch.
   *
   * <p>Every slot receives every message, so the relay has to filter the messages. It does so by
   * ignoring each message that was committed after the returned time. That time depends on the
   * outbox that the prefix names. For example, if this relay currently reads that outbox's
   * messages, the time is positive infinity, so every message counts. If the outbox belongs to
   * another relay, the time is negative infinity, so no message counts.
   */
  double messagesUntilMicros(String prefix) throws SQLException;
}
