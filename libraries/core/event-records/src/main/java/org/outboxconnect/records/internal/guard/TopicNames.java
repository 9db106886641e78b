package org.outboxconnect.records.internal.guard;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.Topics;

/**
 * Checks a topic name, also against the names that are already in use. The cache of names is
 * bounded: once it is full, new names are checked but not cached. Two names collide if they differ
 * only in dots and underscores. If {@link ExistingTopics} cannot list Kafka's topics, this class
 * misses a collision with a topic from before the task's start. Kafka then refuses the new topic,
 * which fails the task.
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
   * Why the name cannot be used: it is invalid, internal to Kafka, or collides with the quarantine
   * topic. Null if it can be used.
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
   * Returns the topic in use whose name collides with the given name, so that Kafka cannot create
   * the given topic. Returns null if there is no collision. This method can block, because it may
   * ask Kafka for its topics.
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

  int size() {
    return topicsByType.size();
  }
}
