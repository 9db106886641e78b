package org.outboxconnect.connect.internal.cdc.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.connect.storage.StringConverter;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.records.internal.header.HeaderSelection;

/**
 * Inspects the connector's chain of SMTs, and finds the mistakes in it that would harm delivery.
 */
public final class Chain {

  private static final String KEY = "transforms";
  private static final String HEADERS = "OutboxHeaders";
  private static final String ROUTER = Plugin.ROUTER;
  private static final String GUARD = "OutboxGuard";
  private static final String RECORD = "OutboxRecord";
  private static final List<String> ORDER = List.of(GUARD, HEADERS, ROUTER, RECORD);
  private static final List<String> CLASSES =
      List.of(
          "org.outboxconnect.smt.OutboxGuard",
          "org.outboxconnect.smt.OutboxHeaders",
          "io.debezium.transforms.outbox.EventRouter",
          "org.outboxconnect.smt.OutboxRecord");

  private final ConnectorModel connector;
  private final List<Plugin> smts;

  public Chain(Map<String, String> settings) {
    this.connector = new ConnectorModel(settings);
    this.smts = connector.transforms();
  }

  /**
   * Returns the CloudEvents attribute {@code source} that the SMT {@code OutboxHeaders} will write.
   * It is empty if that SMT writes no CloudEvents headers.
   */
  public String cloudEventsSource() {
    return connector
        .transform(HEADERS)
        .map(smt -> smt.setting(HeaderSelection.CLOUD_EVENTS_CONFIG, ""))
        .orElse("");
  }

  /** The settings of {@code OutboxHeaders}, which the chain must have. */
  public Map<String, String> headerSettings() {
    return connector.transform(HEADERS).orElseThrow().settings();
  }

  /**
   * Whether the SMTs and converters are those of the presets, so that the bytes of a record follow
   * from its row, the names of the topics, and the settings of {@code OutboxHeaders}.
   */
  public boolean isPackaged() {
    List<String> classes = smts.stream().map(smt -> smt.setting("type", "")).toList();
    if (!classes.equals(CLASSES) && !classes.equals(CLASSES.subList(0, 3))) {
      return false;
    }
    Map<String, String> router = smts.get(2).settings();
    router.remove("route.topic.replacement");
    return connector.parks()
        && connector.isPredictable()
        && connector.settings().entrySet().stream().noneMatch(Chain::isUnresolved)
        && router.equals(
            Map.of("table.field.event.key", "aggregate_id", "route.by.field", "aggregate_type"))
        && isOnlyForInserts(smts.get(1))
        && isOnlyForInserts(smts.get(2))
        && connector.hasOutboxConverter()
        && (connector.isOutboxConverter("key.converter") || isStringConverter("key.converter"))
        && isStringConverter("header.converter");
  }

  private static boolean isUnresolved(Map.Entry<String, String> setting) {
    return setting.getKey().startsWith(KEY) && ConnectorModel.isReference(setting.getValue());
  }

  private static boolean isOnlyForInserts(Plugin smt) {
    return smt.predicate().setting("type", "").equals("org.outboxconnect.smt.IsOutboxInsert")
        && !Boolean.parseBoolean(smt.setting("negate", ""));
  }

  private boolean isStringConverter(String key) {
    return connector.setting(key, "").equals(StringConverter.class.getName());
  }

  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    if (smts.stream().allMatch(smt -> ORDER.contains(smt.type()) && !smt.type().equals(ROUTER))) {
      problems.add(
          new Problem(
              KEY,
              "no SMT routes events to their topics",
              "copy the transforms and predicates of "
                  + (connector.isOneTable() ? "outbox-one-table.json" : "outbox-cdc.json")));
    }
    // Check the order of the SMTs. OutboxGuard and OutboxHeaders read the same row, so either may
    // come first.
    int reached = 0;
    for (Plugin smt : smts.stream().filter(smt -> ORDER.contains(smt.type())).toList()) {
      int stage = ORDER.indexOf(smt.type().equals(HEADERS) ? GUARD : smt.type());
      if (stage < reached) {
        problems.add(
            new Problem(
                KEY,
                "[%s] comes too late to see the events".formatted(smt.alias()),
                "use the order " + String.join(", ", ORDER)));
      }
      reached = Math.max(reached, stage);
      if (smt.predicate().type().equals("IsOutboxInsert")
          && smt.setting("negate", "").equalsIgnoreCase("true")) {
        problems.add(
            new Problem(
                smt.key("predicate"),
                "with this predicate, [%s] is skipped for events".formatted(smt.alias()),
                "remove negate"));
      }
    }
    problems.addAll(explicitTopicProblems());
    connector
        .parkingObstacle()
        .filter(obstacle -> connector.parks())
        .ifPresent(obstacle ->
            problems.add(
                new Problem(
                    connector.ruleKey("on.violation"),
                    "park cannot work, because " + obstacle,
                    "change that, or use fail or quarantine")));
    return problems;
  }

  private List<Problem> explicitTopicProblems() {
    List<Problem> problems = new ArrayList<>();
    Optional<Plugin> record = connector.transform(RECORD);
    if (connector.settings().containsKey(ExplicitTopics.KEY)) {
      problems.add(
          new Problem(
              ExplicitTopics.KEY,
              "under CDC, the guard has this key",
              "set transforms.guard.explicit.topics"));
    } else if (record.isPresent() && connector.transform(GUARD).isEmpty()) {
      problems.add(
          new Problem(
              KEY,
              "without OutboxGuard, a writer could choose any topic",
              "add it, with explicit.topics"));
    } else if (!connector.explicitTopics().isEmpty()
        && record.filter(smt -> smt.setting("predicate", "").isEmpty()).isEmpty()) {
      problems.add(
          new Problem(
              KEY,
              "no SMT sends events to their explicit topics",
              "add org.outboxconnect.smt.OutboxRecord after EventRouter, without a predicate"));
    }
    for (String key : connector.missingConverters()) {
      problems.add(
          new Problem(
              key,
              "explicit.topics needs binary keys and values",
              "use org.outboxconnect.connect.OutboxConverter"));
    }
    return problems;
  }
}
