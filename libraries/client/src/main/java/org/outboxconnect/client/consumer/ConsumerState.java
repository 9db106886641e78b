package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * A snapshot of the conditions that can delay a running {@link InboxConsumer}.
 *
 * @param handlerTime how long the current call of the handler has run; zero if the handler is not
 *     running
 * @param waitingPartitions the partitions that are paused because the handler depends on a service
 *     that is down, or because Kafka has deleted their unread records. Each name has the form
 *     {@code topic-0}
 * @param missingTopics the topics that do not exist, or for which the consumer lacks Kafka's
 *     DESCRIBE permission
 */
public record ConsumerState(
    Duration handlerTime, Set<String> waitingPartitions, Set<String> missingTopics) {

  /** The state of a consumer that is idle or not running. */
  public static final ConsumerState IDLE = new ConsumerState(Duration.ZERO, Set.of(), Set.of());

  /** Copies and sorts the sets. */
  public ConsumerState {
    waitingPartitions = Collections.unmodifiableSet(new TreeSet<>(waitingPartitions));
    missingTopics = Collections.unmodifiableSet(new TreeSet<>(missingTopics));
  }

  /**
   * Combines the states of two consumers. The result has the longer handler time, and the
   * partitions and topics of both.
   */
  public ConsumerState merge(ConsumerState other) {
    return new ConsumerState(
        handlerTime.compareTo(other.handlerTime) < 0 ? other.handlerTime : handlerTime,
        union(waitingPartitions, other.waitingPartitions),
        union(missingTopics, other.missingTopics));
  }

  private static Set<String> union(Set<String> first, Set<String> second) {
    Set<String> all = new TreeSet<>(first);
    all.addAll(second);
    return all;
  }
}
