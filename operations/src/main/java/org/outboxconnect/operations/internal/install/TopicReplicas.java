package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.ConnectorOptions;

/**
 * Writes into a new connector how its topics are replicated. A connector with {@code
 * OutboxInterceptor} applies the same rule itself. However, the worker may forbid the interceptor,
 * or may create topics with another login than the producer's.
 */
final class TopicReplicas {

  private static final String PREFIX = "topic.creation.";
  private static final String FACTOR = ".replication.factor";
  private static final String EVENTS = PREFIX + "default" + FACTOR;
  private static final String HEARTBEATS = PREFIX + "heartbeat" + FACTOR;

  private TopicReplicas() {}

  /**
   * Applies the factor of {@code --set}, or else the settings that {@link Replicas} chooses. It
   * refuses the command if it has neither, because Connect's REST API does not show the brokers.
   */
  static void applyTo(Map<String, String> config, Context context, ConnectorOptions options) {
    if (!config.containsKey(EVENTS)) {
      return;
    }
    String factor = requireNonNull(config.get(EVENTS));
    String inSync = config.get(inSyncKey("default"));
    if (!options.sets(EVENTS)) {
      NewTopic chosen = askKafka(context);
      factor = String.valueOf(chosen.replicationFactor());
      inSync = requireNonNull(chosen.configs()).get(Replicas.MIN_IN_SYNC);
    }
    config.put(EVENTS, factor);
    if (!options.sets(HEARTBEATS)) {
      config.replace(HEARTBEATS, factor);
    }
    // A group inherits the default group's factor, but none of its other settings.
    for (String group : ("default," + config.getOrDefault(PREFIX + "groups", "")).split(",", -1)) {
      String key = inSyncKey(group.strip());
      if (group.isBlank() || options.sets(key)) {
        continue;
      }
      boolean hasFewReplicas =
          config.getOrDefault(PREFIX + group.strip() + FACTOR, factor).matches("[12]");
      if (inSync == null || hasFewReplicas) {
        config.remove(key);
      } else {
        config.put(key, inSync);
      }
    }
  }

  private static String inSyncKey(String group) {
    return PREFIX + group + "." + Replicas.MIN_IN_SYNC;
  }

  private static NewTopic askKafka(Context context) {
    if (!context.hasKafka()) {
      throw CommandException.usage(
          "A new connector needs Kafka's address, because its topics could otherwise get a single replica, and the loss of one broker would lose events",
          "add --bootstrap-server host:9092; or choose the replicas yourself, as with --set %s=3"
              .formatted(EVENTS));
    }
    // Kafka validates only a topic that does not exist. This one is never created.
    String unused = TopicNaming.TEST_TYPE + "." + UUID.randomUUID();
    try {
      NewTopic topic = new NewTopic(unused, Optional.of(1), Optional.empty());
      return Replicas.applyTo(context.kafka().admin(), topic.configs(Map.of()));
    } catch (ExecutionException failure) {
      throw CommandException.unreachable(
          "Cannot ask Kafka how many replicas a topic can have: " + failure.getCause(),
          "check --bootstrap-server and --command-config");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new KafkaException(interrupted);
    }
  }
}
