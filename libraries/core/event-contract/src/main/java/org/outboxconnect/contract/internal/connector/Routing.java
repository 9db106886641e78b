package org.outboxconnect.contract.internal.connector;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.contract.internal.TopicNaming;

/**
 * Determines how much the task of a CDC connector can predict about the records that its SMTs
 * produce. For example, a task can <i>park</i> an event that it cannot send, which means storing
 * the event in the database for a later retry. That works only if the task knows each record's
 * topic before the SMTs run.
 */
record Routing(ConnectorModel connector) {

  private static final String GUARD = "OutboxGuard";
  private static final List<String> KNOWN =
      List.of(GUARD, "OutboxHeaders", Plugin.ROUTER, "OutboxRecord");

  Optional<String> parkingObstacle() {
    if (connector.isDebezium()) {
      return Optional.of("Debezium's own connector class cannot store an event");
    } else if (connector.isOneTable()) {
      return Optional.of("the one-table setup has no table in which to store an event");
    } else if (!connector.hasOutboxInterceptor()) {
      return Optional.of(
          "without OutboxInterceptor in producer.override.interceptor.classes, the task cannot learn what Kafka refuses");
    } else if (connector.setting("transaction.boundary", "").equalsIgnoreCase("interval")) {
      return Optional.of(
          "with transaction.boundary=interval, the task cannot learn which record Kafka refuses");
    }
    boolean isBeforeGuard = true;
    for (Plugin smt : connector.transforms()) {
      isBeforeGuard &= !smt.type().equals(GUARD);
      if (reroutes(smt)) {
        return Optional.of(
            "SMT [%s] chooses topics or partitions that the task cannot foresee"
                .formatted(smt.alias()));
      } else if (isBeforeGuard && !KNOWN.contains(smt.type())) {
        return Optional.of(
            "SMT [%s] comes before the guard, and could change an event that the task has validated"
                .formatted(smt.alias()));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether the SMT's type or settings show that it chooses topics or partitions. The check relies
   * on class names such as {@code RegexRouter}, so it misses an SMT that reroutes under an
   * unrelated name. The task detects such an SMT only at run time, when Kafka acknowledges a record
   * on a topic other than the predicted one.
   */
  private static boolean reroutes(Plugin smt) {
    return smt.type().equals(Plugin.ROUTER)
        ? smt.setting("table.fields.additional.placement", "").matches("(?si).*:\\s*partition\\b.*")
        : smt.type().matches(".*(Rout(er|ing)|ExtractTopic).*");
  }

  boolean hasOnlyKnownSmts() {
    return connector.transforms().stream().allMatch(smt -> KNOWN.contains(smt.type()));
  }

  boolean isPredictable() {
    Plugin router = connector.transform(Plugin.ROUTER).orElse(null);
    String pattern =
        connector.setting(connector.ruleKey("topic.pattern"), TopicNaming.DEFAULT_PATTERN);
    return router != null
        && hasOnlyKnownSmts()
        && (connector.hasOutboxConverter()
            || connector.setting("value.converter", "").endsWith("StringConverter"))
        && !router.setting("table.expand.json.payload", "").equalsIgnoreCase("true")
        && router.setting("table.field.event.payload", "payload").equals("payload")
        && router.setting("route.by.field", "").equals("aggregate_type")
        && router.setting("route.topic.regex", "").isEmpty()
        && router
            .setting("route.topic.replacement", "")
            .equals(pattern.replace(TopicNaming.PLACEHOLDER, "${routedByValue}"));
  }
}
