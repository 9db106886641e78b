package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Stopped;

/**
 * The way in which a {@link Worker} processes batches. The methods that take a batch run on the
 * worker's thread, and the others on the polling thread. The defaults suit a processor that keeps
 * no records between batches.
 */
interface Processor {

  /**
   * Processes the batch's records, and writes the progress of each partition into the batch.
   *
   * @throws Stopped after a request to stop, or if the database has lost transactions
   * @throws InboxConsumerException if the consumer cannot continue
   */
  void process(Batch batch);

  /** How long a partition has to stay paused; zero if it may be read. */
  Duration pauseOf(TopicPartition partition);

  /**
   * Whether the processor needs another batch, even one without records, to report progress or a
   * failure.
   */
  default boolean wantsBatch() {
    return false;
  }

  /** How long a poll may take before the processor needs the polling thread again. */
  default Optional<Duration> patience() {
    return Optional.empty();
  }

  /** Starts the retries that have become due. */
  default void resume() {}

  /** Starts no more records of these partitions, and returns whether to call {@link #handOver}. */
  default boolean drain(Collection<TopicPartition> partitions) {
    return false;
  }

  /**
   * Waits for the records that are still running in partitions that were passed to {@link #drain},
   * and writes the final progress of those partitions into the batch.
   *
   * @param deadline when to stop waiting, by {@link System#nanoTime}
   */
  default void handOver(Batch batch, Collection<TopicPartition> partitions, long deadline) {}

  /** The partitions for which a {@link Lane} is running a task on another thread. */
  default Set<TopicPartition> busyPartitions() {
    return Set.of();
  }

  /** Drops the records of partitions that are revoked or rewound. */
  default void forget(Collection<TopicPartition> partitions) {}

  /** The lanes, which call the handler on threads other than the worker's. */
  default List<Lane> lanes() {
    return List.of();
  }

  default void close() {}
}
