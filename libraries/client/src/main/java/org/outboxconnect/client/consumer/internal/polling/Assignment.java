package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Failures;

/**
 * Tracks the partitions that the group has assigned to this consumer, and pauses and resumes them.
 *
 * <p>The partitions come from the rebalance callbacks. With {@code group.protocol=consumer},
 * Kafka's own {@link Consumer#assignment} still lists a partition for a short time after it has
 * been revoked. Not thread-safe.
 */
final class Assignment {

  private static final Logger LOG = System.getLogger(Assignment.class.getName());

  private final Consumer<byte[], byte[]> consumer;
  private final Set<TopicPartition> partitions = new HashSet<>();

  Assignment(Consumer<byte[], byte[]> consumer) {
    this.consumer = consumer;
  }

  /** A view of the assigned partitions. */
  Set<TopicPartition> partitions() {
    return Collections.unmodifiableSet(partitions);
  }

  void add(Collection<TopicPartition> assigned) {
    partitions.addAll(assigned);
  }

  void remove(Collection<TopicPartition> revoked) {
    revoked.forEach(partitions::remove);
  }

  void pauseAll() {
    pauseOnly(partition -> true);
  }

  /**
   * Pauses the partitions that must wait, and resumes the others. A paused partition keeps the
   * records that Kafka's client has already fetched.
   */
  void pauseOnly(Predicate<TopicPartition> mustWait) {
    Set<TopicPartition> paused = consumer.paused();
    Set<TopicPartition> toPause = new HashSet<>();
    Set<TopicPartition> toResume = new HashSet<>();
    for (TopicPartition partition : partitions) {
      boolean waits = mustWait.test(partition);
      if (waits != paused.contains(partition)) {
        (waits ? toPause : toResume).add(partition);
      }
    }
    inOneCall(toPause, consumer::pause);
    inOneCall(toResume, consumer::resume);
  }

  /**
   * Passes all partitions to the action at once, or one by one if some are no longer assigned. With
   * {@code group.protocol=consumer}, each call waits for the client's network thread.
   */
  static void inOneCall(
      Collection<TopicPartition> partitions,
      java.util.function.Consumer<Collection<TopicPartition>> action) {
    if (partitions.isEmpty()) {
      return;
    }
    try {
      action.accept(partitions);
    } catch (IllegalStateException someAreGone) {
      partitions.forEach(each -> ifAssigned(each, () -> action.accept(List.of(each))));
    }
  }

  /**
   * Runs the action, unless the partition is no longer assigned. With {@code
   * group.protocol=consumer}, a partition can be revoked at any time, not only during a poll.
   */
  static void ifAssigned(TopicPartition partition, Runnable action) {
    try {
      action.run();
    } catch (IllegalStateException gone) {
      LOG.log(
          Level.DEBUG,
          "Partition {0} is no longer assigned: {1}",
          partition,
          Failures.describe(gone));
    }
  }
}
