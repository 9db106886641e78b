package org.outboxconnect.spring.internal.inbox;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.outboxconnect.contract.internal.kafka.Replicas;

/** Creates missing dead-letter topics. */
final class DeadLetterTopics {

  private static final Log LOG = LogFactory.getLog(DeadLetterTopics.class);

  private DeadLetterTopics() {}

  /**
   * Waits for the brokers, then creates the subscription's dead-letter topic unless it exists. If
   * Kafka refuses to create the topic, this method only logs a warning. It does not have to throw,
   * because the consumer starts next, and fails if the topic is missing.
   */
  static void create(Subscription subscription) throws InterruptedException {
    String topic = subscription.deadLetterTopic();
    Map<String, Object> settings = subscription.kafka("admin");
    settings
        .keySet()
        .removeIf(key ->
            ConsumerConfig.configNames().contains(key)
                && !AdminClientConfig.configNames().contains(key));
    Admin admin = Admin.create(settings);
    try {
      while (!tryToCreate(admin, topic)) {
        LOG.warn("Waiting for Kafka to create dead-letter topic [%s]".formatted(topic));
        Thread.sleep(1000);
      }
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  /** Creates the topic unless it exists, and returns false if the request should be retried. */
  private static boolean tryToCreate(Admin admin, String topic) throws InterruptedException {
    try {
      if (!admin.listTopics().names().get().contains(topic)) {
        // Use unlimited retention, because a dead letter must not expire before it is redriven.
        NewTopic wanted =
            new NewTopic(topic, Optional.of(1), Optional.empty())
                .configs(Map.of("retention.ms", "-1"));
        admin.createTopics(List.of(Replicas.applyTo(admin, wanted))).all().get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) {
        return false;
      }
      if (!(e.getCause() instanceof TopicExistsException)) {
        LOG.warn(
            "Cannot create dead-letter topic [%s]: %s. [Hint: create it yourself]"
                .formatted(topic, e.getCause()));
      }
    }
    return true;
  }
}
