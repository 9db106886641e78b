package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.processing.parallel.PartitionWindow.Entry;

/**
 * A record that the {@link KeyScheduler} allows to run now.
 *
 * <p>A restore of the database can undo the work of earlier records. To detect that, the record's
 * transaction checks that {@code inbox_progress} is still at or beyond the offset {@code
 * checkpoint}, and that the inbox still has the rows of the {@code predecessors}. The transaction
 * may commit the handler's changes only if both checks succeed.
 *
 * @param number how many tasks the scheduler has started before this one
 * @param isNoted whether the call must be noted in the database while it runs, because the record
 *     may have caused a crash; see {@link CrashedRange}
 * @param predecessors earlier records of the same key that have finished, and so should have inbox
 *     rows
 */
record Task<R>(
    long number,
    PartitionWindow<R> window,
    Entry<R> entry,
    Mode mode,
    boolean isNoted,
    long checkpoint,
    List<R> predecessors) {

  enum Mode {
    AHEAD,
    /** The record runs ahead again, after it has failed while running ahead. */
    RETRY_AHEAD,
    /** A suspect runs ahead while nothing else runs. A crash counts as one of its attempts. */
    ALONE,
    /**
     * A suspect runs ahead while nothing else runs except overdue calls. One of those could cause a
     * crash too, so a crash does not count as an attempt.
     */
    BESIDE_OVERDUE_CALLS,
    TURN;

    boolean isAhead() {
      return this != TURN;
    }
  }

  /** The result of a record that ran ahead and has finished. */
  enum Outcome {
    APPLIED,
    DUPLICATE,
    /** The application's message filter has rejected the record, so it has no inbox row. */
    FILTERED
  }

  TopicPartition partition() {
    return window.partition;
  }

  R record() {
    return entry.record;
  }
}
