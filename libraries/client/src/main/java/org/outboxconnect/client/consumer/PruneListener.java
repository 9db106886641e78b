package org.outboxconnect.client.consumer;

import java.time.Duration;

/** Receives the progress of an {@link InboxPruner} run, on the thread that runs it. */
@FunctionalInterface
public interface PruneListener {

  /**
   * Called after each transaction that has deleted inbox rows. An exception from this method is
   * logged once and does not stop the run.
   *
   * @param deleted the number of rows that this transaction has deleted
   * @param deletedSoFar the number of rows that this run has deleted so far
   * @param took the time from requesting a connection to the database's response
   */
  void batchDeleted(int deleted, long deletedSoFar, Duration took);
}
