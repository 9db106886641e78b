package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * What keeps a running {@link InboxConsumer} from making progress.
 *
 * @param handlerTime how long the current call of the handler has run; zero if there is none
 * @param waitingPartitions the partitions that are paused until a service that the handler depends
 *     on is available again, each in the form {@code topic-0}
 * @param missingTopics the topics that do not exist, or that the consumer may not describe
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

  /** The state of two consumers together, with the longer handler time. */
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
