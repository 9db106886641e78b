package org.outboxconnect.client.consumer;

import java.time.Duration;

/** Receives the progress of an {@link InboxPruner} run, on the thread that runs it. */
@FunctionalInterface
public interface PruneListener {

  /**
   * Called after each transaction that has deleted messages. An exception from it is logged once
   * and does not stop the run.
   *
   * @param deleted how many this transaction has deleted
   * @param deletedSoFar how many this run has deleted
   * @param took the time from requesting a connection to the database's response
   */
  void batchDeleted(int deleted, long deletedSoFar, Duration took);
}
