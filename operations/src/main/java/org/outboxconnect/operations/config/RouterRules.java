package org.outboxconnect.operations.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.records.internal.guard.UnknownKeys;

/**
 * Checks the settings of Debezium's EventRouter, the SMT that turns an outbox row into a record for
 * the event's topic. EventRouter validates few of its settings in advance, so most mistakes would
 * only show when the first event arrives.
 */
final class RouterRules {

  private static final String ID = "table.field.event.id";
  private static final String KEY = "table.field.event.key";
  private static final String REGEX = "route.topic.regex";
  private static final String REPLACEMENT = "route.topic.replacement";
  private static final String PLACEMENT = "table.fields.additional.placement";
  private static final String EXPAND = "table.expand.json.payload";

  static final Map<String, String> OUR_COLUMNS =
      new TreeMap<>(
          Map.of(
              ID,
              "id",
              KEY,
              "aggregate_id",
              "table.field.event.payload",
              "payload",
              "route.by.field",
              "aggregate_type"));

  /**
   * The default values of EventRouter's settings. A test checks that these defaults and the keys in
   * {@link #OTHER_KEYS} match Debezium's definitions.
   */
  static final Map<String, String> DEFAULTS =
      Map.of(
          ID,
          "id",
          KEY,
          "aggregateid",
          "table.field.event.payload",
          "payload",
          "route.by.field",
          "aggregatetype",
          REGEX,
          "(?<routedByValue>.*)",
          REPLACEMENT,
          "outbox.event.${routedByValue}");

  static final Set<String> OTHER_KEYS =
      Set.of(
          PLACEMENT,
          EXPAND,
          "route.tombstone.on.empty.payload",
          "table.field.additional.missing",
          "table.field.event.schema.version",
          "table.field.event.timestamp",
          "table.field.event.type",
          "table.json.payload.empty.array.behavior",
          "table.json.payload.null.behavior",
          "table.op.invalid.behavior",
          "tracing.operation.name",
          "tracing.span.context.field",
          "tracing.with.context.field.only");

  private static final Map<String, String> CHOICES =
      Map.of(
          "table.op.invalid.behavior",
          "warn|error|fatal",
          "table.field.additional.missing",
          "error|ignore");

  private final Setup setup;
  private final Plugin router;

  private RouterRules(Setup setup, Plugin router) {
    this.setup = setup;
    this.router = router;
    DEFAULTS.forEach((key, value) -> setup.addDefault(router.key(key), value));
  }

  static void check(Setup setup) {
    setup
        .model
        .transform(Plugin.ROUTER)
        .ifPresent(router -> new RouterRules(setup, router).check());
  }

  private void check() {
    for (String key : router.settings().keySet()) {
      if (!DEFAULTS.containsKey(key) && !OTHER_KEYS.contains(key)) {
        setup.warn(
            "transform-key-unknown",
            router.key(key),
            "EventRouter ignores this key",
            Setup.movingKeys(
                !UnknownKeys.misspelt(Set.of(KEY), Set.of(key)).isEmpty(), "correct or remove it"));
      }
    }
    CHOICES.forEach((key, choices) -> {
      if (setup.isNot(router.key(key), choices)) {
        setup.error(
            "transform-value",
            router.key(key),
            "Connect accepts it, but the task fails",
            "use one of " + choices);
      }
    });
    if (setup.is(router.key(EXPAND), "true")) {
      setup.error(
          "payload-expansion",
          router.key(EXPAND),
          "EventRouter drops nulls and empty arrays, rounds decimals, and fails on or quotes some payloads",
          "remove it, and use the value.converter of the presets");
    }
    if (setup.usesOurSchema()) {
      ourColumns();
    } else if (!value(KEY).isEmpty() && value(KEY).equals(value(ID))) {
      setup.error(
          "router-columns",
          router.key(KEY),
          "each event has its own key, so the events of an aggregate lose their order",
          "name the column of the aggregate's ID");
    }
    setup.list(router.key(PLACEMENT)).forEach(this::placement);
    topic();
  }

  private String value(String setting) {
    return setup.value(router.key(setting));
  }

  private void ourColumns() {
    OUR_COLUMNS.forEach((key, column) -> {
      if (!value(key).isEmpty() && !value(key).equals(column)) {
        setup.error(
            "router-columns",
            router.key(key),
            "events fail, or get the wrong ID, key, payload or topic",
            "set it to " + column);
      }
    });
    String timestamp = router.key("table.field.event.timestamp");
    if (setup.has(timestamp)) {
      setup.report(
          setup.is(timestamp, "(created|published)_at"),
          "router-timestamp",
          timestamp,
          "EventRouter fails on a timestamptz column",
          "remove it, and set created.at.header=true on the guard and headers SMTs");
    }
    String tracing = router.key("tracing.span.context.field");
    if (setup.isNot(tracing, "tracingspancontext")) {
      setup.warn(
          "router-tracing",
          tracing,
          "with a tracing agent, EventRouter replaces the event's trace context",
          "remove it");
    }
  }

  private void placement(String entry) {
    String key = router.key(PLACEMENT);
    if (!entry.matches("(?i)[^:]+:\\s*(header|envelope|partition)\\s*(:[^:]+)?")) {
      setup.error(
          "router-placement",
          key,
          "EventRouter fails on the first event",
          "write each entry as column:header or column:header:name");
    } else if (setup.usesOurSchema() && !entry.matches("(?i)[^:]+:\\s*header.*")) {
      setup.error(
          "router-placement",
          key,
          "it wraps the payload or overrides the aggregate's partition",
          Setup.movingKeys(
              entry.matches("(?i)[^:]+:\\s*partition.*"), "place columns only in headers"));
    } else if (setup.usesOurSchema()
        && !entry.matches("(id|aggregate_(type|id)|event_type|payload|headers)\\s*:.*")) {
      setup.warn(
          "router-placement",
          key,
          "events fail unless the publication's column list has that column",
          "put the value into the event's headers instead");
    }
  }

  private void topic() {
    if (value(REGEX).isEmpty() || value(REPLACEMENT).isEmpty()) {
      return;
    }
    String topic;
    try {
      // Compute the topic for the sample aggregate type "order". The appended "|" adds an empty
      // alternative, so the regular expression finds a match even if the configured expression does
      // not match the sample. The replacement is therefore
      // always evaluated, and it throws if it refers to a group that does not exist.
      topic = Pattern.compile(value(REGEX) + "|").matcher("order").replaceFirst(value(REPLACEMENT));
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      setup.error(
          "router-regex",
          router.key(e instanceof PatternSyntaxException ? REGEX : REPLACEMENT),
          "the expression is invalid or lacks that group, so every event fails",
          "use the default expression and ${routedByValue}");
      return;
    }
    if (!topic.isEmpty() && !Topics.isLegal(topic)) {
      setup.error(
          "router-regex",
          router.key(REPLACEMENT),
          "Kafka rejects such topic names",
          "use only letters, digits, . _ and -");
    } else if (!setup.has(router.key(REGEX))) {
      setup
          .model
          .transform("OutboxGuard")
          .ifPresent(guard -> sameTopic(guard.key("topic.pattern"), topic));
    }
  }

  private void sameTopic(String patternKey, String topic) {
    String guarded = new TopicNaming(setup.value(patternKey)).topicOf("order");
    if (!guarded.isEmpty() && !guarded.equals(topic)) {
      setup.warn(
          "guard-topic-differs",
          patternKey,
          "the guard validates other topic names than EventRouter uses",
          "make it match " + router.key(REPLACEMENT));
    }
  }

  /**
   * Whether EventRouter makes the record's value a Connect {@code Struct}, instead of passing on
   * the payload column unchanged. It does so if it expands the JSON payload, or wraps the payload
   * together with other columns.
   */
  static boolean buildsStruct(Setup setup, Plugin router) {
    return setup.is(router.key(EXPAND), "true")
        || setup.is(router.key(PLACEMENT), ".*:\\s*envelope.*");
  }
}
