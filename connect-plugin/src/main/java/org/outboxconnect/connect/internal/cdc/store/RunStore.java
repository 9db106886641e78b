package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;

/** Records what the numbers in a task's offsets stand for; see {@link RunOffset}. */
public interface RunStore {

  /** Rows of one outbox with consecutive numbers, which either are all held or are not. */
  record Rows(long lastNumber, boolean areHeld, List<RowKey> keys) {}

  /** Records the last number of a run whose producer has no transactions. */
  void note(RunOffset.Numbered last) throws SQLException;

  /**
   * Records the last number of a run, together with the rows that have got numbers since the last
   * call. The commit is as durable as a writer's, and the result is an LSN after it.
   */
  long record(RunOffset.Numbered last, List<Rows> rows) throws SQLException;

  /**
   * Settles the recorded rows of a run up to a number, and forgets all rows of that run.
   *
   * @return whether the database knows that number
   */
  boolean resume(RunOffset.Numbered committed) throws SQLException;

  /** Forgets the rows of a run up to a number, which must all be settled. */
  void forget(RunOffset.Numbered settled) throws SQLException;
}
