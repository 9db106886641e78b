package org.outboxconnect.client.consumer.internal.pruning;

import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_DELETE;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.RETENTION_MS_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.SEGMENT_MS_CONFIG;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The settings that decide how long a topic keeps a record.
 *
 * <p>Every {@code log.retention.check.interval.ms}, Kafka deletes the segments whose largest
 * timestamp is older than {@code retention.ms}. The timestamps in one segment span at most {@code
 * segment.ms}. A record's timestamp is at most {@code message.timestamp.after.max.ms} later than
 * the time at which the record was appended. A record therefore stays in the topic for at most the
 * sum of these four settings. A compacted topic has no such bound, because compaction merges
 * segments.
 *
 * @param retention the value of {@code retention.ms}; empty if unlimited
 * @param ahead how much later than the time of its append a record's timestamp may be; empty if
 *     unlimited
 */
record TopicSettings(
    String cleanupPolicy,
    Optional<Duration> retention,
    Duration segment,
    Optional<Duration> ahead,
    Duration checkInterval) {

  // Before Kafka 3.6, this setting took the place of message.timestamp.after.max.ms. It limits
  // timestamps in both the past and the future.
  private static final String OLD_AHEAD = "message.timestamp.difference.max.ms";

  static TopicSettings of(Map<String, String> settings, Duration checkInterval) {
    long retention = Long.parseLong(required(settings, RETENTION_MS_CONFIG));
    return new TopicSettings(
        required(settings, CLEANUP_POLICY_CONFIG),
        retention < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(retention)),
        Duration.ofMillis(Long.parseLong(required(settings, SEGMENT_MS_CONFIG))),
        ahead(settings),
        checkInterval);
  }

  private static String required(Map<String, String> settings, String name) {
    String value = settings.get(name);
    if (value == null) {
      throw new IllegalArgumentException(
          "expected topic setting [%s], found %s".formatted(name, settings.keySet()));
    }
    return value;
  }

  private static Optional<Duration> ahead(Map<String, String> settings) {
    if ("LogAppendTime".equals(settings.get(MESSAGE_TIMESTAMP_TYPE_CONFIG))) {
      return Optional.of(Duration.ZERO);
    }
    String limit =
        settings.getOrDefault(
            MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
            settings.getOrDefault(OLD_AHEAD, Long.toString(Long.MAX_VALUE)));
    long millis = Long.parseLong(limit);
    return millis == Long.MAX_VALUE ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
  }

  /**
   * The longest time for which a record can stay in the topic after it was appended; empty if
   * unlimited.
   */
  Optional<Duration> life() {
    return cleanupPolicy.equals(CLEANUP_POLICY_DELETE)
        ? retention.flatMap(kept -> ahead.map(kept.plus(segment).plus(checkInterval)::plus))
        : Optional.empty();
  }

  /** Formats the settings for use in an error message. */
  String describe() {
    return "cleanup.policy=%s, retention.ms=%s, segment.ms=%d"
        .formatted(
            cleanupPolicy,
            retention.map(kept -> Long.toString(kept.toMillis())).orElse("-1"),
            segment.toMillis());
  }
}
