package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.relay.internal.kafka.Replicas;

/**
 * Sets the replication factor of the topics that a new connector creates. The presets have the
 * brokers' default, which is one replica unless an administrator has changed it.
 */
final class TopicReplicas {

  private static final String EVENTS = "topic.creation.default.replication.factor";
  private static final String HEARTBEATS = "topic.creation.heartbeat.replication.factor";

  private TopicReplicas() {}

  /**
   * Applies the factor of {@code --set}, or else the factor that {@link Replicas} chooses. It
   * refuses the command if it has neither, because Connect's REST API does not show the brokers.
   */
  static void applyTo(Map<String, String> config, Context context, ConnectorOptions options) {
    if (!config.containsKey(EVENTS)) {
      return;
    }
    String factor = options.sets(EVENTS) ? requireNonNull(config.get(EVENTS)) : askKafka(context);
    config.put(EVENTS, factor);
    if (!options.sets(HEARTBEATS)) {
      config.replace(HEARTBEATS, factor);
    }
  }

  private static String askKafka(Context context) {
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
      return String.valueOf(Replicas.applyTo(context.kafka().admin(), topic).replicationFactor());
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
