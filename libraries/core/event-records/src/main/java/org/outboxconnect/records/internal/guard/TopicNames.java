package org.outboxconnect.records.internal.guard;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.Topics;

/**
 * Checks that a topic name is valid, and does not collide with a name that is already in use. Two
 * names collide if they differ only in dots and underscores, as {@code a.b} and {@code a_b} do.
 * Kafka refuses to create a topic whose name collides with that of an existing topic.
 *
 * <p>Accepted names are kept in a bounded cache. Once the cache is full, new names are checked but
 * not cached. A new name is compared with the cached names, and with the topics that {@link
 * ExistingTopics} lists. The cache has only the names that this task has accepted. So if {@link
 * ExistingTopics} cannot list Kafka's topics, this class misses a collision with a topic that was
 * created before the task started. Kafka then refuses the new topic, which fails the task.
 *
 * <p>Thread-safe, unless two colliding names are first seen at the same moment. That cannot happen
 * in a task, which has only one thread.
 */
final class TopicNames {

  static final int CAPACITY = 10_000;

  private final Map<String, String> topicsByType = new ConcurrentHashMap<>();
  private final Map<String, String> topicsByMetricName = new ConcurrentHashMap<>();
  private final String reserved;

  TopicNames(String reserved) {
    this.reserved = reserved;
  }

  /**
   * Returns the topic that {@link #keep} has cached for this aggregate type, or null if none is
   * cached.
   */
  @Nullable String keptFor(String aggregateType) {
    return topicsByType.get(aggregateType);
  }

  /** Caches a valid topic name, unless the cache is full or the type is too long. */
  void keep(String aggregateType, String topic) {
    if (topicsByType.size() < CAPACITY && aggregateType.length() <= Limits.TOPIC_LENGTH) {
      topicsByType.put(aggregateType, topic);
      topicsByMetricName.putIfAbsent(Topics.metricName(topic), topic);
    }
  }

  /**
   * Returns the reason why the name cannot be used, or null if it can be used. A name cannot be
   * used if it is invalid, is internal to Kafka, or collides with the quarantine topic.
   */
  @Nullable String faultOf(String topic) {
    if (!Topics.isLegal(topic)) {
      return topic.length() > Limits.TOPIC_LENGTH
          ? "The topic name would have %d characters, but Kafka allows %d"
              .formatted(topic.length(), Limits.TOPIC_LENGTH)
          : "The topic name would be invalid in Kafka";
    }
    if (Topics.isKafkasOwn(topic)) {
      return "The topic would be [%s], which Kafka reserves".formatted(topic);
    }
    return Topics.collide(topic, reserved)
        ? "The topic would be [%s], but [%s] is the quarantine topic".formatted(topic, reserved)
        : null;
  }

  /**
   * Returns the topic in use whose name collides with the given name, or null if there is no
   * collision. If the names collide, Kafka cannot create the given topic. This method can block,
   * because it may ask Kafka for its topics.
   */
  @Nullable String rivalOf(String topic) {
    String other = topicsByMetricName.get(Topics.metricName(topic));
    if (other == null) {
      other =
          ExistingTopics.names().stream()
              .filter(existing -> Topics.collide(existing, topic))
              .findAny()
              .orElse(topic);
    }
    return other.equals(topic) ? null : other;
  }
}
