package org.outboxconnect.client.consumer;

import java.time.Duration;

/** Told how far a run of {@link InboxPruner} is, on the thread that runs it. */
@FunctionalInterface
public interface PruneListener {

  /**
   * Called after each transaction that has deleted messages. What it throws is logged once and ends
   * nothing.
   *
   * @param deleted how many this transaction has deleted
   * @param deletedSoFar how many this run has deleted
   * @param took from the request for a connection to the answer
   */
  void batchDeleted(int deleted, long deletedSoFar, Duration took);
}
