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
 * The strategy with which a {@code Worker} processes batches. A {@link Batch} holds the records of
 * one poll of Kafka. The methods that take a batch run on the worker's thread. The other methods
 * run on the thread that polls Kafka. The defaults suit a processor that keeps no records between
 * batches.
 */
public interface Processor {

  /**
   * Processes the batch's records, and writes the progress of each partition into the batch.
   *
   * @throws Stopped after a request to stop, or if the database has lost committed transactions in
   *     a restore or a failover
   * @throws InboxConsumerException if the consumer cannot continue
   */
  void process(Batch batch);

  /** How long a partition has to stay paused; zero if it may be read. */
  Duration pauseOf(TopicPartition partition);

  /**
   * Whether the processor has progress or a failure to report. It can report only through a batch,
   * so it then needs another batch, even one without records.
   */
  default boolean wantsBatch() {
    return false;
  }

  /**
   * The longest time for which a poll may block before the processor needs the polling thread
   * again; empty if the processor sets no limit.
   */
  default Optional<Duration> patience() {
    return Optional.empty();
  }

  /** Starts no more records, because the consumer is closing. Any thread may call this. */
  default void stopStarting() {}

  /** Starts the retries that have become due. */
  default void resume() {}

  /**
   * Makes the processor start no further records of these partitions, which the consumer is about
   * to give up. Returns true if the caller has to call {@link #handOver} next.
   */
  default boolean drain(Collection<TopicPartition> partitions) {
    return false;
  }

  /**
   * Waits for the records that are still being processed in the given partitions, and writes the
   * final progress of those partitions into the batch. The caller has first passed the partitions
   * to {@link #drain}.
   *
   * @param deadline the value of {@link System#nanoTime} at which to stop waiting
   */
  default void handOver(Batch batch, Collection<TopicPartition> partitions, long deadline) {}

  /**
   * The partitions whose records are being processed on a thread other than the worker's; see
   * {@code Lane}.
   */
  default Set<TopicPartition> busyPartitions() {
    return Set.of();
  }

  /** Drops the records of partitions that are revoked or rewound. */
  default void forget(Collection<TopicPartition> partitions) {}

  /**
   * Returns the processor's lanes. A processor has lanes if it processes the records of different
   * keys in parallel. Each {@code Lane} calls the application's handler on a thread other than the
   * worker's.
   */
  default List<HandlerThread> lanes() {
    return List.of();
  }

  /** Releases the processor's threads. */
  default void close() {}
}
