package org.outboxconnect.connect.internal.cdc.store;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Gets the result of database work that another thread may have done. */
public final class Results {

  private Results() {}

  /** Runs the work unless another thread has begun it, and returns its result. */
  public static <T> T of(FutureTask<T> work) throws SQLException, InterruptedException {
    work.run();
    try {
      return work.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SQLException sql) {
        throw sql;
      } else if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw (RuntimeException) requireNonNull(e.getCause());
    }
  }
}
