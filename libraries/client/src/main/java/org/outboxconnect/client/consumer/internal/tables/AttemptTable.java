package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;

/**
 * Table {@code inbox_attempt}: the {@link RetryState} of each record that is processed
 * individually.
 */
public interface AttemptTable {

  /**
   * Counts an attempt before it runs, so that a crash counts too. Returns the state before it.
   *
   * @param crashes the number of earlier attempts that ended in a crash without being counted. It
   *     is used only if the record has no row yet
   */
  RetryState start(Received record, int crashes) throws SQLException;

  /**
   * Records how an attempt failed. If the record has no row yet, the attempt counts as its first.
   */
  RetryState fail(Received record, String error) throws SQLException;

  /** Undoes {@link #start}. */
  void cancel(Received record, RetryState before) throws SQLException;

  /** Deletes the records' rows, in the transaction that applies or dead-letters them. */
  void delete(List<Received> records) throws SQLException;
}
