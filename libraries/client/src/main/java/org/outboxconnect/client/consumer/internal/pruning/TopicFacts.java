package org.outboxconnect.client.consumer.internal.pruning;

import java.util.List;
import java.util.Optional;

/**
 * A topic's retention settings, and a consumer group's offsets in that topic. {@link Redelivery}
 * uses these facts to decide whether Kafka could redeliver a message after its inbox row has been
 * pruned.
 *
 * @param partitions the group's offsets in each partition; empty if the offsets are not needed,
 *     because the topic's settings alone decide whether inbox rows can be pruned
 * @param offsetsRetention the brokers' {@code offsets.retention.minutes}, if it can be read
 */
record TopicFacts(
    String name,
    TopicSettings settings,
    List<PartitionOffsets> partitions,
    Optional<String> offsetsRetention) {

  TopicFacts {
    partitions = List.copyOf(partitions);
  }
}
