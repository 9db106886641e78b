package org.outboxconnect.client.consumer.internal.polling;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.pruning.OffsetReset;

/**
 * Applies the application's {@code auto.offset.reset} to partitions that have no usable offset.
 * Kafka's client always runs with the value {@code none}, because it would also apply the setting
 * when unread records have been deleted, and would thus skip them silently.
 */
final class StartPolicy {

  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

  private final String name;
  private final Consumer<byte[], byte[]> consumer;
  private final boolean refuses;
  private final OffsetReset reset;

  StartPolicy(Settings settings, Consumer<byte[], byte[]> consumer) {
    this.name = settings.name();
    this.consumer = consumer;
    this.refuses = settings.kafka().offsetReset().equalsIgnoreCase("none");
    this.reset = OffsetReset.parse(settings.kafka().offsetReset());
  }

  /**
   * Seeks to where a new group starts.
   *
   * @param cause Kafka's report that the partitions have no usable offset
   */
  void seek(Set<TopicPartition> partitions, RuntimeException cause) {
    if (partitions.isEmpty()) {
      return;
    }
    if (refuses) {
      throw new InboxConsumerException(
          ("Inbox consumer [%s] has no valid offset for %s, and auto.offset.reset is none. [Hint:"
                  + " choose where to start with kafka-consumer-groups --reset-offsets]")
              .formatted(name, partitions),
          cause);
    } else if (reset.everything()) {
      Assignment.inOneCall(partitions, consumer::seekToBeginning);
    } else if (reset.reach().isZero()) {
      Assignment.inOneCall(partitions, consumer::seekToEnd);
    } else {
      seekToTime(partitions, Math.max(0, System.currentTimeMillis() - reset.reach().toMillis()));
    }
  }

  /**
   * Seeks to the first record since the time, or to the end if there is none. The ends are read
   * first, so that a record that arrives between the two requests is not skipped.
   */
  private void seekToTime(Set<TopicPartition> partitions, long epochMillis) {
    Map<TopicPartition, Long> starts =
        new HashMap<>(consumer.endOffsets(partitions, LOOKUP_TIMEOUT));
    Map<TopicPartition, Long> times = new HashMap<>();
    partitions.forEach(partition -> times.put(partition, epochMillis));
    consumer
        .offsetsForTimes(times, LOOKUP_TIMEOUT)
        .forEach((partition, first) -> {
          if (first != null) {
            starts.put(partition, first.offset());
          }
        });
    starts.forEach((each, start) -> Assignment.ifAssigned(each, () -> consumer.seek(each, start)));
  }
}
