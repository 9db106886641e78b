package org.outboxconnect.operations.internal.install;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.Rendered;

/**
 * Adds notes to the plan of {@code outboxctl install} that list the topics of the new connectors,
 * and the ACLs that the Kafka Connect workers need for those topics.
 */
final class KafkaNeeds {

  private KafkaNeeds() {}

  static void note(Plan plan, List<Rendered> connectors, boolean withTestEvent) {
    Set<String> needs = new LinkedHashSet<>();
    for (Rendered rendered : connectors) {
      ConnectorModel connector = rendered.model();
      List<String> types =
          ConnectorModel.split(connector.setting(connector.ruleKey("aggregate.types"), ""));
      for (String type : types.isEmpty() ? List.of("AGGREGATE_TYPE") : types) {
        needs.add("topic %s: events".formatted(eventTopic(connector, type)));
      }
      ConnectorModel.split(connector.explicitTopics())
          .forEach(topic -> needs.add("topic %s: events that name it".formatted(topic)));
      if (connector.readsSlot()) {
        needs.add("topic %s: heartbeats".formatted(connector.heartbeatTopic()));
      }
      if (connector.setting(connector.ruleKey("on.violation"), "").equalsIgnoreCase("quarantine")) {
        needs.add("topic %s: invalid events".formatted(connector.quarantineTopic()));
      }
      Proof.topic(rendered.config())
          .filter(topic -> withTestEvent)
          .ifPresent(
              topic -> needs.add("topic %s: the test event, which is optional".formatted(topic)));
      if (connector.setting("exactly.once.support", "").equalsIgnoreCase("required")) {
        needs.add(
            "transactional IDs with the prefix GROUP_ID-%s-: exactly-once delivery"
                .formatted(rendered.name()));
      }
    }
    plan.note(
        "If Kafka has ACLs, the workers need WRITE and DESCRIBE on these, and CREATE on each topic that does not exist. With DESCRIBE_CONFIGS, a CDC connector foresees refusals:");
    needs.forEach(need -> plan.note("  " + need));
  }

  private static String eventTopic(ConnectorModel connector, String type) {
    try {
      return connector.topicOf(type);
    } catch (IllegalArgumentException unresolved) {
      return "that the connector's routers choose";
    }
  }
}
