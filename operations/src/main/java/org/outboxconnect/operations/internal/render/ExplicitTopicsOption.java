package org.outboxconnect.operations.internal.render;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.OutboxConverter;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.smt.OutboxRecord;
import picocli.CommandLine.Option;

/**
 * The option that lets a connector publish to explicit topics. An explicit topic is a topic that
 * the writer names for an event, instead of the topic that the aggregate type selects.
 */
public final class ExplicitTopicsOption {
  @Option(
      names = "--explicit-topics",
      paramLabel = "TOPICS",
      order = 7,
      description =
          "The topics that writers may name, such as 'orders,payments-.*'. It replaces the connector's list, and adds the SMT and converters.")
  private @Nullable String given;

  /** Creates the option. */
  public ExplicitTopicsOption() {}

  /** Returns the topics of {@code --explicit-topics}, if the option is given. */
  public Optional<ExplicitTopics> topics() {
    return Optional.ofNullable(given).map(ConnectorModel::split).map(ExplicitTopics::new);
  }

  void applyTo(Map<String, String> config) {
    ExplicitTopics topics = topics().orElse(null);
    ConnectorModel connector = new ConnectorModel(config);
    if (topics == null) {
      return;
    } else if (connector.isDebezium()) {
      throw CommandException.usage(
          "Debezium's own connector class cannot publish explicit topics",
          "first move to OutboxCdcSource, with outboxctl install");
    }
    config.put(connector.ruleKey(ExplicitTopics.KEY), topics.toString());
    connector.missingConverters().forEach(key -> replaceConverter(config, key));
    if (connector.readsSlot() && connector.transform("OutboxRecord").isEmpty()) {
      append(config, "transforms", "record");
      config.put("transforms.record.type", OutboxRecord.class.getName());
    }
    // Let Connect create a missing topic with the broker's default number of partitions, as a
    // producer's first send would.
    if (config.containsKey("topic.creation.default.partitions") && !topics.entries().isEmpty()) {
      append(config, "topic.creation.groups", "explicit");
      config.put("topic.creation.explicit.include", String.join(",", topics.regexes()));
      config.putIfAbsent("topic.creation.explicit.partitions", "-1");
      // A group does not inherit this setting.
      String inSync = config.get("topic.creation.default.min.insync.replicas");
      if (inSync != null) {
        config.putIfAbsent("topic.creation.explicit.min.insync.replicas", inSync);
      }
    }
  }

  private static void replaceConverter(Map<String, String> config, String key) {
    if (!config.getOrDefault(key, "").endsWith("StringConverter")) {
      throw CommandException.refused(
          "Explicit topics need OutboxConverter as %s, which could change the connector's other records"
              .formatted(key),
          "if its consumers read plain text, add --set %s=%s"
              .formatted(key, OutboxConverter.class.getName()));
    }
    // Replacing StringConverter is safe, because OutboxConverter writes the same bytes for text.
    config.put(key, OutboxConverter.class.getName());
  }

  private static void append(Map<String, String> config, String key, String element) {
    List<String> list = new ArrayList<>(ConnectorModel.split(config.getOrDefault(key, "")));
    if (!list.contains(element)) {
      list.add(element);
    }
    config.put(key, String.join(",", list));
  }
}
