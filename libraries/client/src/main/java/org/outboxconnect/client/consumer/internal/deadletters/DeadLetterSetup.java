package org.outboxconnect.client.consumer.internal.deadletters;

import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.CLEANUP_POLICY_DELETE;
import static org.apache.kafka.common.config.TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.RETENTION_BYTES_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.RETENTION_MS_CONFIG;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.contract.internal.kafka.Replicas;

/**
 * Ensures at a consumer's start that its dead-letter topic exists and keeps its records. A dead
 * letter that Kafka has deleted cannot be redriven, and the later records of its key wait for it.
 */
public final class DeadLetterSetup {

  private static final Logger LOG = System.getLogger(DeadLetterSetup.class.getName());
  private static final String UNLIMITED = "-1";

  /** The room for the headers that a dead letter gains. */
  private static final int HEADER_BYTES = 4096;

  // How many times to look for the topic before it counts as missing. One check is not enough,
  // because a broker may learn of a new topic only after its creation has been confirmed.
  private static final int NEW_TOPIC_CHECKS = 20;
  private static final Duration NEW_TOPIC_INTERVAL = Duration.ofMillis(250);

  private final Settings settings;
  private final String topic;
  private final Admin admin;

  /** Creates an instance that borrows the admin client. */
  public DeadLetterSetup(Settings settings, Admin admin) {
    this.settings = settings;
    this.topic = settings.deadLetterTopic();
    this.admin = admin;
  }

  /**
   * Creates the topic if it is missing, and checks its retention.
   *
   * @throws InboxConsumerException if the topic stays missing, or would delete dead letters
   * @throws RetriableException if Kafka does not answer
   */
  public void run(Stop stop) {
    try {
      if (!exists()) {
        awaitTopic(settings.createsDeadLetterTopic() ? create() : null, stop);
      }
      if (!settings.acceptsExpiringDeadLetters()) {
        requireUnlimitedRetention();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  private boolean exists() throws ExecutionException, InterruptedException {
    try {
      var options = new DescribeTopicsOptions().timeoutMs(Replicas.TIMEOUT_MILLIS);
      Replicas.await(admin.describeTopics(Set.of(topic), options).allTopicNames());
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return false;
      }
      throw e;
    }
  }

  /** Creates the topic, and returns Kafka's refusal, or null if there is none. */
  private @Nullable Throwable create() throws ExecutionException, InterruptedException {
    Map<String, String> wanted = new HashMap<>();
    wanted.put(CLEANUP_POLICY_CONFIG, CLEANUP_POLICY_DELETE);
    wanted.put(RETENTION_MS_CONFIG, UNLIMITED);
    wanted.put(RETENTION_BYTES_CONFIG, UNLIMITED);
    long largest = largestRecord();
    if (largest > 0) {
      long limit = Math.min(largest + HEADER_BYTES, Integer.MAX_VALUE);
      wanted.put(MAX_MESSAGE_BYTES_CONFIG, Long.toString(limit));
    }
    try {
      if (Replicas.create(
          admin, new NewTopic(topic, Optional.of(1), Optional.empty()).configs(wanted))) {
        LOG.log(Level.INFO, "Created dead-letter topic [{0}]", topic);
      }
      return null;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) {
        throw e;
      }
      return e.getCause();
    }
  }

  /** Returns the highest size limit among the consumer's topics, or 0 if it can see none. */
  private long largestRecord() throws ExecutionException, InterruptedException {
    long largest = 0;
    for (String source : settings.topics()) {
      try {
        String limit = visibleSettings(source).getOrDefault(MAX_MESSAGE_BYTES_CONFIG, "0");
        largest = Math.max(largest, Long.parseLong(limit));
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
          throw e;
        }
      }
    }
    return largest;
  }

  private void awaitTopic(@Nullable Throwable refusal, Stop stop)
      throws ExecutionException, InterruptedException {
    for (int checks = 1; !exists(); checks++) {
      if (checks == NEW_TOPIC_CHECKS) {
        throw new InboxConsumerException(
            "Dead-letter topic [%s] of consumer [%s] does not exist%s. [Hint: create it with retention.ms=-1, or name another one with deadLetterTopic(…)]"
                .formatted(
                    topic,
                    settings.name(),
                    refusal == null ? "" : ", and Kafka refuses to create it: " + refusal),
            refusal);
      }
      stop.check();
      stop.pause(NEW_TOPIC_INTERVAL);
    }
  }

  private void requireUnlimitedRetention() throws ExecutionException, InterruptedException {
    Map<String, String> visible = visibleSettings(topic);
    List<String> limits = new ArrayList<>();
    // Compaction keeps only the last dead letter of each key.
    String policy = visible.getOrDefault(CLEANUP_POLICY_CONFIG, CLEANUP_POLICY_DELETE);
    if (policy.contains("compact")) {
      limits.add(CLEANUP_POLICY_CONFIG + "=" + policy);
    }
    for (String key : List.of(RETENTION_MS_CONFIG, RETENTION_BYTES_CONFIG)) {
      long limit = Long.parseLong(visible.getOrDefault(key, UNLIMITED));
      if (limit >= 0 && limit < Long.MAX_VALUE) {
        limits.add(key + "=" + limit);
      }
    }
    if (!limits.isEmpty()) {
      throw new InboxConsumerException(
          "Dead-letter topic [%1$s] of consumer [%2$s] has %3$s, so Kafka would delete dead letters that are not resolved. [Hint: run `kafka-configs.sh --bootstrap-server BROKER --alter --entity-type topics --entity-name %1$s --add-config retention.ms=-1,retention.bytes=-1,cleanup.policy=delete`; or accept the loss with acceptExpiringDeadLetters(true), which in Spring Boot is outbox.listener.accept-expiring-dead-letters=true]"
              .formatted(topic, settings.name(), String.join(" and ", limits)),
          null);
    }
  }

  /** Returns a topic's settings, or none if Kafka does not show them to this login. */
  private Map<String, String> visibleSettings(String name)
      throws ExecutionException, InterruptedException {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    var options = new DescribeConfigsOptions().timeoutMs(Replicas.TIMEOUT_MILLIS);
    Map<String, String> visible = new HashMap<>();
    try {
      for (var config :
          Replicas.await(admin.describeConfigs(Set.of(resource), options).all()).values()) {
        config.entries().stream()
            .filter(entry -> entry.value() != null)
            .forEach(entry -> visible.put(entry.name(), entry.value()));
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) {
        throw e;
      }
      LOG.log(Level.INFO, "Cannot read the settings of topic [{0}]: {1}", name, e.getCause());
    }
    return visible;
  }
}
