package org.outboxconnect.client.consumer.internal.processing.retry;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Stopped;

/**
 * Tracks the partitions that are paused while a failed record waits for its retry. The failed
 * record is the first unfinished record of its partition. The consumer pauses that partition
 * instead of sleeping during the backoff, because a sleep would make the other partitions wait too.
 * Thread-safe.
 */
public final class Pauses {

  private final Map<TopicPartition, Pause> pauses = new ConcurrentHashMap<>();

  private record Pause(long offset, long endNanos, boolean hasAttempts) {}

  /** Signals that the record stays unfinished, and is polled again after the pause. */
  public static final class Postponed extends Stopped {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Pauses the record's partition, and returns the exception that the caller throws to stop
   * processing the record.
   *
   * @param hasAttempts whether the failure counts toward the record's limit of attempts; false if
   *     the record waits for an outage to end
   */
  public Postponed postpone(Received record, Duration backoff, boolean hasAttempts) {
    pauses.put(
        record.partition(),
        new Pause(record.raw().offset(), System.nanoTime() + backoff.toNanos(), hasAttempts));
    return new Postponed();
  }

  /**
   * Ends the pause of the given record's partition. Returns whether the given record is the one for
   * which {@link #postpone} has paused the partition.
   */
  public boolean resume(Received first) {
    Pause pause = pauses.remove(first.partition());
    return pause != null && pause.offset == first.raw().offset();
  }

  /** Whether no record is postponed. */
  public boolean isEmpty() {
    return pauses.isEmpty();
  }

  /** Whether the partition has a postponed record. */
  public boolean has(TopicPartition partition) {
    return pauses.containsKey(partition);
  }

  /** Whether the partition's postponed record has used an attempt. */
  public boolean hasAttempts(TopicPartition partition) {
    Pause pause = pauses.get(partition);
    return pause != null && pause.hasAttempts;
  }

  /** How long the partition stays paused; zero if it may be read. */
  public Duration remaining(TopicPartition partition) {
    Pause pause = pauses.get(partition);
    return Duration.ofNanos(pause == null ? 0 : Math.max(0, pause.endNanos - System.nanoTime()));
  }

  /** Forgets the postponed records of these partitions. */
  public void forget(Collection<TopicPartition> partitions) {
    pauses.keySet().removeAll(partitions);
  }
}
