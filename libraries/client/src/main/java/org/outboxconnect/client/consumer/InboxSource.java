package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.outboxconnect.client.consumer.internal.pruning.OffsetReset;

/**
 * The consumer group and the topics from which one consumer receives its messages. Before {@link
 * InboxPruner} deletes inbox rows, it inspects the group and the topics to determine whether Kafka
 * can still redeliver the messages of those rows. Immutable.
 *
 * @param consumer the consumer's name in the inbox
 * @param group the consumer's {@code group.id}
 * @param topics all topics that the consumer reads, and any others that it has read since its
 *     oldest remaining inbox row was written. There must be at least one topic
 * @param autoOffsetReset the consumer's {@code auto.offset.reset}: {@code earliest}, {@code
 *     latest}, {@code none} or {@code by_duration:<ISO-8601>}
 */
public record InboxSource(
    String consumer, String group, Set<String> topics, String autoOffsetReset) {

  private static final String STRICTEST = "earliest";

  /**
   * Validates the components.
   *
   * @throws IllegalArgumentException if a name is blank, no topic is named or {@code
   *     autoOffsetReset} is not a value that Kafka knows
   */
  public InboxSource {
    requireName("consumer", consumer);
    requireName("group.id", group);
    topics = Set.copyOf(topics);
    topics.forEach(topic -> requireName("topic", topic));
    if (topics.isEmpty()) {
      throw new IllegalArgumentException(
          "Inbox source [%s] has no topic. [Hint: list every topic that the consumer reads]"
              .formatted(consumer));
    }
    OffsetReset.parse(autoOffsetReset);
  }

  /**
   * Creates a source from the settings of its Kafka consumer.
   *
   * @param consumer the consumer's name in the inbox
   * @param settings the consumer's settings, of which only {@code group.id} and {@code
   *     auto.offset.reset} are read. If {@code auto.offset.reset} is missing, {@code earliest} is
   *     assumed. That is the cautious choice, because a group that loses its offsets then reads all
   *     records again
   * @param topics all topics that the consumer reads
   * @throws IllegalArgumentException if a name is blank, no topic is named, or Kafka does not know
   *     the value of {@code auto.offset.reset}
   */
  public static InboxSource of(String consumer, Map<String, ?> settings, String... topics) {
    Object group = settings.get(ConsumerConfig.GROUP_ID_CONFIG);
    Object reset = settings.get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG);
    return new InboxSource(
        consumer,
        group == null ? "" : group.toString(),
        Set.copyOf(List.of(topics)),
        reset == null ? STRICTEST : reset.toString());
  }

  private static void requireName(String what, String name) {
    if (requireNonNull(name, what).isBlank()) {
      throw new IllegalArgumentException("Inbox source has a blank [%s]".formatted(what));
    }
  }
}
