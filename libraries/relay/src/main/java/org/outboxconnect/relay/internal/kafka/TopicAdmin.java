package org.outboxconnect.relay.internal.kafka;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static org.outboxconnect.contract.internal.kafka.Replicas.TIMEOUT_MILLIS;
import static org.outboxconnect.contract.internal.kafka.Replicas.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and creates topics, through an admin client that has the same credentials as the producer.
 * Only one thread may use an instance, except that any thread may call {@link #facts} and {@link
 * #close}.
 */
public final class TopicAdmin implements ExistingTopics.Source, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TopicAdmin.class);
  private static final long LIST_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Map<String, Object> settings;
  private @Nullable Admin admin;
  private boolean isClosed;
  private Set<String> names = Set.of();
  private long nextListNanos = System.nanoTime();
  private final Map<String, Integer> partitionCounts = new HashMap<>();
  private long nextDescribeNanos = System.nanoTime();

  /** Creates an instance that connects on first use. */
  public TopicAdmin(Map<String, ?> producerSettings, String clientId) {
    settings = new HashMap<>(producerSettings);
    settings.put("client.id", clientId + "-topics");
    settings.put("metric.reporters", "");
  }

  /**
   * Lists the topics that the producer may describe. If Kafka does not answer, it returns the
   * previous list.
   */
  @Override
  public Set<String> names() {
    if (System.nanoTime() - nextListNanos < 0) {
      return names;
    }
    try {
      names = await(admin().listTopics(new ListTopicsOptions().timeoutMs(TIMEOUT_MILLIS)).names());
    } catch (ExecutionException | KafkaException e) {
      LOG.warn(
          "Cannot list Kafka's topics, so a name that collides with one of them is left for Kafka to reject: {}",
          e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    nextListNanos = System.nanoTime() + LIST_AGE_NANOS;
    return names;
  }

  /**
   * Whether Kafka confirms that the topic has no such partition. If the cached partition count does
   * not include the partition, this method asks Kafka again, because partitions can be added at any
   * time.
   */
  @Override
  public boolean lacksPartition(String topic, int partition) {
    if (partition < partitionCounts.getOrDefault(topic, 1)
        || System.nanoTime() - nextDescribeNanos < 0) {
      return false;
    }
    try {
      int count = describe(topic, false).partitions().size();
      partitionCounts.put(topic, count);
      return partition >= count;
    } catch (ExecutionException | KafkaException e) {
      // Do not ask again for a while. The error is not logged, because the send that
      // follows reports the cause.
      nextDescribeNanos = System.nanoTime() + LIST_AGE_NANOS;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /** Whether Kafka confirms that the producer may write to a topic. A missing topic is created. */
  public boolean canWrite(String topic) throws InterruptedException {
    try {
      if (!names().contains(topic)) {
        create(new NewTopic(topic, Optional.of(1), Optional.empty()));
      }
      long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
      // Wait until the topic is listed. The broker that answers may learn of a new topic only a
      // short time after its creation.
      while (!names().contains(topic) && System.nanoTime() - deadline < 0) {
        TimeUnit.MILLISECONDS.sleep(100);
      }
      Set<AclOperation> allowed = describe(topic, true).authorizedOperations();
      return allowed != null && allowed.contains(AclOperation.WRITE);
    } catch (ExecutionException | KafkaException e) {
      LOG.info("Cannot use topic [{}]: {}", topic, e.getMessage());
      return false;
    }
  }

  /**
   * Asks Kafka about each topic. The result omits a topic for which Kafka gives no answer. Any
   * thread may call this method.
   */
  public Map<String, TopicFacts> facts(Set<String> topics) throws InterruptedException {
    Map<String, TopicFacts> facts = new HashMap<>();
    Map<ConfigResource, TopicDescription> readable = new HashMap<>();
    try {
      var options =
          new DescribeTopicsOptions().includeAuthorizedOperations(true).timeoutMs(TIMEOUT_MILLIS);
      for (var topic : admin().describeTopics(topics, options).topicNameValues().entrySet()) {
        try {
          TopicDescription description = await(topic.getValue());
          Set<AclOperation> allowed =
              requireNonNullElse(description.authorizedOperations(), Set.of());
          // Not every Kafka-compatible broker reports the allowed operations, so a missing WRITE
          // counts as a denial only if DESCRIBE is reported.
          boolean isDenied =
              allowed.contains(AclOperation.DESCRIBE) && !allowed.contains(AclOperation.WRITE);
          facts.put(
              topic.getKey(),
              isDenied ? new TopicFacts(Access.DENIED, null) : TopicFacts.of(description, null));
          if (!isDenied && allowed.contains(AclOperation.DESCRIBE_CONFIGS)) {
            readable.put(
                new ConfigResource(ConfigResource.Type.TOPIC, topic.getKey()), description);
          }
        } catch (ExecutionException e) {
          if (e.getCause() instanceof TopicAuthorizationException) {
            facts.put(topic.getKey(), new TopicFacts(Access.DENIED, null));
          } else if (e.getCause() instanceof UnknownTopicOrPartitionException) {
            facts.put(topic.getKey(), new TopicFacts(Access.MISSING, null));
          }
        }
      }
      addSettings(readable, facts);
    } catch (KafkaException e) {
      LOG.debug("Cannot describe the topics {}: {}", topics, e.getMessage());
    }
    return facts;
  }

  private void addSettings(
      Map<ConfigResource, TopicDescription> topics, Map<String, TopicFacts> facts)
      throws InterruptedException {
    var options = new DescribeConfigsOptions().timeoutMs(TIMEOUT_MILLIS);
    for (var topic : admin().describeConfigs(topics.keySet(), options).values().entrySet()) {
      try {
        facts.put(
            topic.getKey().name(),
            TopicFacts.of(requireNonNull(topics.get(topic.getKey())), await(topic.getValue())));
      } catch (ExecutionException e) {
        LOG.debug("Cannot read the settings of [{}]: {}", topic.getKey().name(), e.getMessage());
      }
    }
  }

  /**
   * Requests the cluster's ID. A successful result also proves that the brokers are reachable and
   * accept the credentials.
   */
  KafkaFuture<String> cluster() {
    return admin()
        .describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MILLIS))
        .clusterId();
  }

  /**
   * Creates a topic if it does not exist. This method first checks whether the topic exists,
   * instead of simply trying to create it. The producer may have permission to write to the topic
   * but not to create it. Kafka would then deny the attempt, even if the topic exists.
   */
  public void createIfMissing(NewTopic topic) throws ExecutionException, InterruptedException {
    try {
      describe(topic.name(), false);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
        throw e;
      }
      create(topic);
    }
  }

  private TopicDescription describe(String topic, boolean withOperations)
      throws ExecutionException, InterruptedException {
    DescribeTopicsOptions options =
        new DescribeTopicsOptions()
            .includeAuthorizedOperations(withOperations)
            .timeoutMs(TIMEOUT_MILLIS);
    return requireNonNull(
        await(admin().describeTopics(Set.of(topic), options).allTopicNames()).get(topic));
  }

  private void create(NewTopic topic) throws ExecutionException, InterruptedException {
    if (Replicas.create(admin(), topic)) {
      LOG.info("Created topic [{}]", topic.name());
    }
  }

  private synchronized Admin admin() {
    if (isClosed) {
      throw new KafkaException("The producer is closed");
    }
    if (admin == null) {
      admin = Admin.create(settings);
    }
    return admin;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
