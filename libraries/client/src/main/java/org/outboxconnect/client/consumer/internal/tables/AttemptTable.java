package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;

/**
 * Gives access to the table {@code inbox_attempt}, which counts the attempts to handle a record.
 * The table holds a {@link RetryState} for each record that the consumer processes individually, in
 * a transaction that contains no other record. The consumer does that after a failure or a crash,
 * for example.
 */
public interface AttemptTable {

  /**
   * Counts an attempt before it runs, so that the attempt is counted even if the process crashes.
   * Returns the record's state before this attempt.
   *
   * @param crashes the number of earlier attempts that ended in a crash without being counted. This
   *     number is used only if the record has no row yet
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
