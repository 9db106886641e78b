package org.outboxconnect.contract.internal.kafka;

import static java.util.Objects.requireNonNullElse;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Decides how every topic that we create is replicated. Kafka's own defaults are one replica, and
 * one replica in sync. With either, the loss of one disk loses acknowledged events.
 *
 * <ul>
 *   <li>A topic gets the brokers' default replication factor, but at least three replicas, or one
 *       on each broker of a smaller cluster.
 *   <li>A topic with three or more replicas requires two of them in sync, if the brokers' default
 *       is lower and Kafka accepts the setting.
 * </ul>
 *
 * <p>This class asks Kafka to validate the topic's creation, instead of counting the brokers and
 * reading their settings. That needs no privilege on the cluster, and includes a broker that is
 * down at the moment.
 */
public final class Replicas {

  /** The replication factor that selects the brokers' default. */
  public static final short BROKER_DEFAULT = -1;

  /** The replication factor from which a topic requires {@link #ENOUGH_IN_SYNC} replicas. */
  public static final short ENOUGH = 3;

  /** The number of in-sync replicas with which an event survives the loss of a disk. */
  public static final int ENOUGH_IN_SYNC = 2;

  /** The topic's setting for the number of replicas that must be in sync. */
  public static final String MIN_IN_SYNC = "min.insync.replicas";

  /** The timeout of a request about topics. */
  public static final int TIMEOUT_MILLIS = 10_000;

  /** What a topic gets for the settings that it does not name. */
  private record Defaults(int factor, int inSync) {
    static final Defaults OF_KAFKA = new Defaults(1, 1);
  }

  private Replicas() {}

  /** Returns the fewest replicas that a topic may have on the brokers that are running. */
  public static int minimum(Admin admin) throws ExecutionException, InterruptedException {
    return Math.min(ENOUGH, await(admin.describeCluster().nodes()).size());
  }

  /** Creates a topic as {@link #applyTo} says, and returns false if it exists already. */
  public static boolean create(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    try {
      var options = new CreateTopicsOptions().timeoutMs(TIMEOUT_MILLIS);
      await(admin.createTopics(Set.of(applyTo(admin, topic)), options).all());
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TopicExistsException) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns the topic with the replication factor and the {@code min.insync.replicas} to create it
   * with. A topic that names one of them keeps it. The result leaves each to the brokers if their
   * default is high enough.
   *
   * @throws ExecutionException if Kafka does not answer, or if the topic exists
   */
  public static NewTopic applyTo(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    for (NewTopic candidate : safer(topic, defaults(admin, topic))) {
      if (isPossible(admin, candidate)) {
        return candidate;
      }
    }
    return topic;
  }

  /** Returns the variants of the topic that are safer than the defaults, the safest first. */
  private static List<NewTopic> safer(NewTopic topic, Defaults defaults) {
    Map<String, String> given = requireNonNullElse(topic.configs(), Map.of());
    Map<String, String> strict = new HashMap<>(given);
    strict.put(MIN_IN_SYNC, String.valueOf(ENOUGH_IN_SYNC));
    boolean raisesInSync = !given.containsKey(MIN_IN_SYNC) && defaults.inSync < ENOUGH_IN_SYNC;
    boolean namesFactor = topic.replicationFactor() != BROKER_DEFAULT;
    int replicas = namesFactor ? topic.replicationFactor() : defaults.factor;

    List<NewTopic> variants = new ArrayList<>();
    if (raisesInSync && replicas >= ENOUGH) {
      variants.add(variant(topic, topic.replicationFactor(), strict));
    }
    for (short factor = ENOUGH; !namesFactor && factor > replicas; factor--) {
      if (raisesInSync && factor == ENOUGH) {
        variants.add(variant(topic, factor, strict));
      }
      variants.add(variant(topic, factor, given));
    }
    return variants;
  }

  private static NewTopic variant(NewTopic topic, short factor, Map<String, String> settings) {
    return new NewTopic(topic.name(), topic.numPartitions(), factor).configs(settings);
  }

  /** Returns the brokers' defaults, or Kafka's own if they are hidden or a policy forbids them. */
  private static Defaults defaults(Admin admin, NewTopic topic)
      throws ExecutionException, InterruptedException {
    try {
      CreateTopicsResult trial = validate(admin, topic);
      ConfigEntry inSync = await(trial.config(topic.name())).get(MIN_IN_SYNC);
      return new Defaults(
          await(trial.replicationFactor(topic.name())),
          inSync == null || inSync.value() == null ? 1 : Integer.parseInt(inSync.value()));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InvalidReplicationFactorException) {
        // The factor exceeds the number of brokers. Do not settle for fewer replicas.
        return new Defaults(Integer.MAX_VALUE, 1);
      } else if (e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof PolicyViolationException
          || e.getCause() instanceof UnsupportedVersionException) {
        return Defaults.OF_KAFKA;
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
      Throwable refusal = e.getCause();
      if (refusal instanceof AuthorizationException) {
        // The login of outboxctl may lack CREATE, because the Connect workers create the topics.
        return topic.replicationFactor() <= minimum(admin);
      } else if (refusal instanceof InvalidReplicationFactorException
          || refusal instanceof PolicyViolationException
          || refusal instanceof InvalidConfigurationException
          || refusal instanceof InvalidRequestException) {
        return false;
      }
      throw e;
    }
  }

  private static CreateTopicsResult validate(Admin admin, NewTopic topic) {
    return admin.createTopics(
        Set.of(topic), new CreateTopicsOptions().validateOnly(true).timeoutMs(TIMEOUT_MILLIS));
  }

  /**
   * Waits for the result of a call, with a timeout. The admin client has a timeout of its own, but
   * cannot enforce it if its background thread has died.
   */
  public static <T> T await(KafkaFuture<T> call) throws ExecutionException, InterruptedException {
    try {
      return call.get(2L * TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new ExecutionException(e);
    }
  }
}
