package org.outboxconnect.client.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/**
 * Logs a warning when a consumer skips more consecutive records as duplicates than a crash or
 * rebalance would explain. Each such run of duplicates is logged once. Thread-safe.
 */
public final class DuplicateRuns {
  private static final Logger LOG = System.getLogger(DuplicateRuns.class.getName());

  /**
   * The number of consecutive duplicates at which the warning is logged. It is twice Kafka's
   * default for max.poll.records.
   */
  private static final int LONG_RUN = 1000;

  private final String consumer;
  private long length;

  /** Creates the counter for one consumer, given the name that the consumer has in the inbox. */
  public DuplicateRuns(String consumer) {
    this.consumer = consumer;
  }

  /**
   * Records how many records a committed transaction has applied, and how many it has skipped as
   * duplicates. An applied record ends the current run of duplicates.
   */
  public synchronized void note(int applied, int duplicates) {
    if (length < LONG_RUN && length + duplicates >= LONG_RUN) {
      LOG.log(
          Level.WARNING,
          "Consumer [%s] has skipped %d records in a row as duplicates. [Hint: that is expected during a replay; if you have reset its offsets to rebuild its data, also delete its inbox rows, as docs/operations/replay.md describes]"
              .formatted(consumer, length + duplicates));
    }
    length = applied > 0 ? 0 : length + duplicates;
  }
}
