package org.outboxconnect.client.consumer.internal;

import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * The application's Kafka settings, with safe defaults. Settings that would break a guarantee are
 * rejected.
 */
public final class KafkaSettings {

  private static final int DEFAULT_MAX_POLL_INTERVAL_MS = 300_000;
  // The dead-letter producer's max.request.size. It is deliberately high, so that the brokers'
  // limit decides how large a dead letter may be.
  private static final int MAX_REQUEST_BYTES = 32 << 20;
  private static final Duration MAX_GRACE_PERIOD = Duration.ofSeconds(30);

  /** Keys that a consumer without a group ignores or rejects. */
  private static final Set<String> GROUP_KEYS =
      Set.of(
          ConsumerConfig.GROUP_ID_CONFIG,
          ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
          "group.protocol",
          "group.remote.assignor",
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
          ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);

  /**
   * Keys that are not copied to the dead-letter producer. Producers have these keys too, but the
   * application's values are meant for the consumer.
   */
  private static final Set<String> CONSUMER_ONLY =
      Set.of(ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG, ConsumerConfig.CLIENT_ID_CONFIG);

  private final Map<String, Object> given;

  /** Validates and copies the settings. */
  public KafkaSettings(Map<String, ?> given) {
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
          "Kafka setting [%s] cannot be set: %s. [Hint: leave it out]".formatted(key, because));
    }
  }

  /** The {@code group.id}. */
  public String groupId() {
    return text(ConsumerConfig.GROUP_ID_CONFIG, "");
  }

  /** The {@code bootstrap.servers}, for log messages. */
  public String bootstrapServers() {
    return text(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, "");
  }

  /**
   * Returns the settings for an admin client. The keys that only a consumer knows are removed,
   * because the admin client would log a warning for each of them.
   */
  public static Map<String, Object> admin(Map<String, ?> settings) {
    Map<String, Object> admin = new HashMap<>(settings);
    admin
        .keySet()
        .removeIf(key ->
            ConsumerConfig.configNames().contains(key)
                && !AdminClientConfig.configNames().contains(key));
    return admin;
  }

  /** Returns the settings of the consumer that joins the group. */
  public Map<String, Object> consumer() {
    Map<String, Object> consumer = new HashMap<>();
    // A relay may write in Kafka transactions, and the records of an aborted transaction must not
    // be applied.
    consumer.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    // Do not let the broker create a missing topic. The topic would get the broker's default
    // partition count, and raising that count later would move keys to other partitions.
    consumer.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    consumer.putAll(given);
    consumer.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    // With any other value, Kafka's client would silently pass unread records that Kafka has
    // deleted. The inbox consumer applies offsetReset() itself.
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    return consumer;
  }

  /**
   * The application's {@code auto.offset.reset}. The default is {@code earliest}, so that a group
   * that is new, or whose offsets have expired, does not skip records.
   */
  public String offsetReset() {
    return text(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
  }

  /** Whether {@code auto.offset.reset} is {@code earliest}. */
  public boolean resetsToEarliest() {
    return offsetReset().equalsIgnoreCase("earliest");
  }

  /** Returns the settings for reading the dead-letter topic without a group. */
  public Map<String, Object> reader() {
    Map<String, Object> reader = consumer();
    reader.keySet().removeAll(GROUP_KEYS);
    reader.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return reader;
  }

  /** Returns the settings of the producer of dead letters. */
  public Map<String, Object> producer() {
    Map<String, Object> producer = new HashMap<>();
    producer.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    // Compress dead letters. Brokers limit a batch's compressed size, so the original record may
    // have fit into its topic only because it was compressed.
    producer.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
    given.forEach((key, value) -> {
      // Keep unknown keys: they may belong to a login module, an interceptor or a config
      // provider.
      boolean known = ConsumerConfig.configNames().contains(key);
      boolean shared = ProducerConfig.configNames().contains(key) && !CONSUMER_ONLY.contains(key);
      if (shared || !known) {
        producer.put(key, value);
      }
    });
    producer.put(ProducerConfig.CLIENT_ID_CONFIG, text("client.id", groupId()) + "-dead-letters");
    producer.put(ProducerConfig.ACKS_CONFIG, "all");
    producer.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    return producer;
  }

  /** How long a rebalance or a shutdown waits for the application's message handler to finish. */
  public Duration handlerGracePeriod() {
    String interval =
        text(
            ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG,
            Integer.toString(DEFAULT_MAX_POLL_INTERVAL_MS));
    Duration half = Duration.ofMillis(Long.parseLong(interval)).dividedBy(2);
    return half.compareTo(MAX_GRACE_PERIOD) < 0 ? half : MAX_GRACE_PERIOD;
  }

  private String text(String key, String fallback) {
    Object value = given.get(key);
    return value == null ? fallback : value.toString().strip();
  }
}
