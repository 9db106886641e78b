package org.outboxconnect.relay.internal.kafka;

import static org.outboxconnect.relay.internal.kafka.TopicAdmin.await;

import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Decides the replication factor of every topic that we create. A topic gets the brokers' default,
 * but at least three replicas, or one on each broker of a smaller cluster. Kafka's own default is
 * one replica, with which the loss of one disk loses events.
 *
 * <p>This class asks Kafka to validate the topic's creation, instead of counting the brokers and
 * reading their settings. That needs no privilege on the cluster, and includes a broker that is
 * down at the moment.
 */
public final class Replicas {

  /** The replication factor that selects the brokers' default. */
  public static final short BROKER_DEFAULT = -1;

  private static final short ENOUGH = 3;

  private Replicas() {}

  /** Returns the fewest replicas that a topic may have on the brokers that are running. */
  public static int minimum(Admin admin) throws ExecutionException, InterruptedException {
    return Math.min(ENOUGH, await(admin.describeCluster().nodes()).size());
  }

  /**
   * Returns the topic with the replication factor to create it with. A topic that names a factor
   * keeps it. The result has {@link #BROKER_DEFAULT} if that default is high enough.
   *
   * @throws ExecutionException if Kafka does not answer, or if the topic exists
   */
  public static NewTopic applyTo(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    if (topic.replicationFactor() != BROKER_DEFAULT) {
      return topic;
    }
    int byDefault = defaultFactor(admin, topic);
    for (short factor = ENOUGH; factor > byDefault; factor--) {
      NewTopic replicated =
          new NewTopic(topic.name(), topic.numPartitions(), factor).configs(topic.configs());
      if (isPossible(admin, replicated)) {
        return replicated;
      }
    }
    return topic;
  }

  /** Returns the brokers' default, or 1 if Kafka does not reveal it or its policy forbids it. */
  private static int defaultFactor(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    try {
      return await(validate(admin, topic).replicationFactor(topic.name()));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InvalidReplicationFactorException) {
        // The default exceeds the number of brokers. Do not settle for fewer replicas.
        return Integer.MAX_VALUE;
      } else if (e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof PolicyViolationException
          || e.getCause() instanceof UnsupportedVersionException) {
        return 1;
      }
      throw e;
    }
  }

  private static boolean isPossible(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    try {
      await(validate(admin, topic).all());
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InvalidReplicationFactorException
          || e.getCause() instanceof PolicyViolationException) {
        return false;
      } else if (e.getCause() instanceof AuthorizationException) {
        // The login of outboxctl may lack CREATE, because the Connect workers create the topics.
        return topic.replicationFactor() <= minimum(admin);
      }
      throw e;
    }
  }

  private static CreateTopicsResult validate(Admin admin, NewTopic topic) {
    return admin.createTopics(
        Set.of(topic),
        new CreateTopicsOptions().validateOnly(true).timeoutMs(TopicAdmin.TIMEOUT_MILLIS));
  }
}
