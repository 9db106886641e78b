package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * The settings of the service for its Kafka clients, with ours. What would break a promise is
 * refused, what would only be a pity has another default.
 */
final class KafkaSettings {

  private static final String HINT = "[Hint: leave it out]";
  private static final int DEFAULT_MAX_POLL_INTERVAL_MS = 300_000;
  private static final int MAX_REQUEST_BYTES = 32 << 20; // the brokers have the last word
  private static final Duration LONGEST_PATIENCE = Duration.ofSeconds(30);

  /** What a consumer without a group has no use for, and partly refuses. */
  private static final Set<String> GROUP_KEYS =
      Set.of(
          ConsumerConfig.GROUP_ID_CONFIG,
          ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
          "group.protocol",
          "group.remote.assignor",
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
          ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);

  /** Named alike for consumers and producers, but not meant for both. */
  private static final Set<String> CONSUMER_ONLY =
      Set.of(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, ConsumerConfig.CLIENT_ID_CONFIG);

  private final Map<String, Object> given;

  KafkaSettings(Map<String, ?> given) {
    this.given = Map.copyOf(given);
    require(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG);
    require(ConsumerConfig.GROUP_ID_CONFIG);
    refuse(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, "records are read as bytes");
    refuse(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, "records are read as bytes");
    String autoCommit = text(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    if (!autoCommit.toLowerCase(Locale.ROOT).equals("false")) {
      refuse(
          ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
          "offsets are committed after the transaction in the database");
    }
  }

  private void require(String key) {
    if (text(key, "").isBlank()) {
      throw new IllegalArgumentException(
          "Kafka setting [%s] is missing. [Hint: add it to kafka(…)]".formatted(key));
    }
  }

  private void refuse(String key, String because) {
    if (given.containsKey(key)) {
      throw new IllegalArgumentException(
          "Kafka setting [%s] can't be set: %s. %s".formatted(key, because, HINT));
    }
  }

  String groupId() {
    return text(ConsumerConfig.GROUP_ID_CONFIG, "");
  }

  /** For the consumer in its group. */
  Map<String, Object> consumer() {
    Map<String, Object> consumer = new HashMap<>();
    // A group that is new, or was away for long, must not skip what is there.
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    // A relay may write in Kafka transactions, and abort one.
    consumer.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    // The broker would use its default partition count, and adding partitions later moves keys.
    consumer.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    consumer.putAll(given);
    consumer.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    return consumer;
  }

  boolean resetsToEarliest() {
    return text(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest").equalsIgnoreCase("earliest");
  }

  /** For a consumer that reads partitions of its choice. */
  Map<String, Object> reader() {
    Map<String, Object> reader = consumer();
    reader.keySet().removeAll(GROUP_KEYS);
    reader.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return reader;
  }

  /** For the producer of dead letters. */
  Map<String, Object> producer() {
    Map<String, Object> producer = new HashMap<>();
    producer.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    // Brokers limit compressed batches, and the record may have come in one.
    producer.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
    given.forEach(
        (key, value) -> {
          // Others may be those of a login module, an interceptor or a config provider.
          boolean known = ConsumerConfig.configNames().contains(key);
          boolean shared =
              ProducerConfig.configNames().contains(key) && !CONSUMER_ONLY.contains(key);
          if (shared || !known) {
            producer.put(key, value);
          }
        });
    producer.put(ProducerConfig.CLIENT_ID_CONFIG, text("client.id", groupId()) + "-dead-letters");
    producer.put(ProducerConfig.ACKS_CONFIG, "all");
    producer.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    return producer;
  }

  /** How long a rebalance or an end may wait for the handler; the group waits as well. */
  Duration patience() {
    String interval =
        text(
            ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG,
            Integer.toString(DEFAULT_MAX_POLL_INTERVAL_MS));
    Duration half = Duration.ofMillis(Long.parseLong(interval)).dividedBy(2);
    return half.compareTo(LONGEST_PATIENCE) < 0 ? half : LONGEST_PATIENCE;
  }

  private String text(String key, String fallback) {
    Object value = given.get(key);
    return value == null ? fallback : value.toString().strip();
  }
}
