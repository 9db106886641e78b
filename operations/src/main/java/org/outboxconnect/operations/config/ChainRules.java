package org.outboxconnect.operations.config;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.connect.internal.cdc.CdcValidation;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.smt.IsOutboxInsert;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.smt.OutboxHeaders;
import org.outboxconnect.smt.OutboxRecord;

/**
 * Checks a connector's SMTs and predicates. To validate one of this project's own SMTs or
 * predicates, this class creates an instance and calls its {@code configure} method, which rejects
 * invalid settings.
 */
final class ChainRules {

  private static final String KEY = "transforms";
  private static final String NOT_FOR_EVENTS =
      "remove it, or restrict it with a negated IsOutboxInsert predicate";
  private static final Pattern DROPS = Pattern.compile("Filter.*|Drop(\\$.*)?");
  private static final Pattern UNWRAPS =
      Pattern.compile("ExtractNewRecordState|(ExtractField|Flatten|HoistField)\\$Value");
  private static final Pattern ALTERS =
      Pattern.compile(
          "(MaskField|ReplaceField|Cast|HoistField|ExtractField)\\$.*|ValueToKey|TimestampRouter|PartitionRouting"
              + "|DecodeLogicalDecodingMessageContent|ActivateTracingSpan");
  private static final Pattern REKEYS = Pattern.compile(".*(\\$Key|ValueToKey|PartitionRouting)");

  private ChainRules() {}

  static void check(Setup setup) {
    boolean beforeRouter = setup.model.transform(Plugin.ROUTER).isPresent();
    for (Plugin smt : setup.model.plugins(KEY)) {
      beforeRouter &= !smt.type().equals(Plugin.ROUTER);
      if (!configure(setup, smt) && !smt.type().equals(Plugin.ROUTER) && !skipsEvents(setup, smt)) {
        foreign(setup, smt, beforeRouter);
      }
      predicate(setup, smt);
    }
    setup.model.plugins("predicates").forEach(predicate -> configure(setup, predicate));
    unlisted(setup);
    if (setup.kind != Kind.POLLING) {
      completeness(setup);
    }
  }

  /**
   * Checks an SMT or predicate, and returns true if it needs no further checks. There are three
   * cases:
   *
   * <ul>
   *   <li>The plugin is one of this project's. This method validates it by calling its {@code
   *       configure} method, and returns true.
   *   <li>The plugin's class is not set, or is an unknown class in our package. This method reports
   *       that Connect cannot load the plugin, and returns true.
   *   <li>For any other plugin, this method returns false.
   * </ul>
   */
  private static boolean configure(Setup setup, Plugin smt) {
    Configurable plugin =
        switch (smt.type()) {
          case "OutboxGuard" -> new OutboxGuard<>();
          case "OutboxHeaders" -> new OutboxHeaders<>();
          case "OutboxRecord" -> new OutboxRecord<>();
          case "IsOutboxInsert" -> new IsOutboxInsert<>();
          default -> null;
        };
    String type = smt.key("type");
    if (plugin == null) {
      boolean invalid = !setup.has(type) || setup.is(type, "org\\.outboxconnect\\..*");
      if (invalid) {
        setup.error(
            "transform-without-type",
            type,
            "Connect cannot load the plugin",
            "name its class, or remove it from the list");
      }
      return invalid;
    }
    if (plugin instanceof OutboxGuard<?> guard) {
      setup.addDefaults(smt.prefix(), guard.config());
    }
    Map<String, String> settings = smt.settings();
    try {
      plugin.configure(settings);
    } catch (ConfigException e) {
      String error = String.valueOf(e.getMessage());
      String key =
          settings.keySet().stream()
              .filter(error::contains)
              .min(Comparator.comparingInt(error::indexOf))
              .orElse("type");
      setup.rejected(
          error.startsWith("Unknown") ? "transform-key-unknown" : "transform-value",
          smt.key(key),
          error);
    }
    return true;
  }

  private static void foreign(Setup setup, Plugin smt, boolean beforeRouter) {
    String key = smt.key("type");
    String predicate = smt.predicate().type();
    // A harmful SMT is reported as an error if it is certain to run for outbox events, and as a
    // warning otherwise. For example, if the SMT's predicate tests the topic or a header, the
    // configuration alone does not show whether the SMT runs for outbox events.
    boolean certain =
        predicate.isEmpty()
            || predicate.equals("IsOutboxInsert")
            || setup.is(smt.key("negate"), "true");
    if (DROPS.matcher(smt.type()).matches()) {
      setup.report(
          certain, "transform-harmful", key, "the events that it drops are lost", NOT_FOR_EVENTS);
    } else if (beforeRouter && UNWRAPS.matcher(smt.type()).matches()) {
      setup.report(
          certain,
          "transform-harmful",
          key,
          "EventRouter no longer recognises events, and passes them on unrouted",
          Setup.movingKeys(true, NOT_FOR_EVENTS));
    } else if (setup.usesOurSchema()
        && (ALTERS.matcher(smt.type()).matches() || dropsOurHeaders(setup, smt))) {
      setup.report(
          certain,
          "transform-harmful",
          key,
          "it changes the key, partition, payload or headers of events, or fails on them",
          Setup.movingKeys(REKEYS.matcher(smt.type()).matches(), NOT_FOR_EVENTS));
    } else if (setup.usesOurSchema()) {
      setup.warn(
          "transform-unknown",
          key,
          "its effect on events cannot be checked",
          "test that it keeps every event, with its key, payload and headers");
    }
  }

  private static boolean dropsOurHeaders(Setup setup, Plugin smt) {
    return smt.type().equals("DropHeaders")
        && setup.is(smt.key("headers"), ".*\\b(id|eventId|eventType|traceparent)\\b.*");
  }

  private static boolean skipsEvents(Setup setup, Plugin smt) {
    Plugin predicate = smt.predicate();
    if (setup.is(smt.key("negate"), "true")) {
      return predicate.type().equals("IsOutboxInsert");
    }
    return predicate.type().equals("RecordIsTombstone")
        || (predicate.type().equals("TopicNameMatches")
            && setup.is(predicate.key("pattern"), "[^|]*heartbeat[^|]*"));
  }

  private static void predicate(Setup setup, Plugin smt) {
    String key = smt.key("predicate");
    if (setup.value(key).isEmpty()) {
      return;
    }
    Plugin predicate = smt.predicate();
    boolean needed = smt.type().matches("EventRouter|Outbox(Guard|Headers)");
    boolean negated = setup.is(smt.key("negate"), "true");
    if (!setup.list("predicates").contains(setup.value(key))) {
      setup.error(
          "predicate-not-listed",
          key,
          "Connect rejects an undefined predicate",
          "add it to the key predicates");
    } else if (needed
        && (skipsEvents(setup, smt) || (!negated && missesPrefix(setup, predicate)))) {
      setup.error(
          negated ? "predicate-negated" : "predicate-other",
          key,
          "the SMT is skipped for events",
          "use a predicate that selects them, such as IsOutboxInsert");
    } else if (needed && setup.usesOurSchema() && !predicate.type().equals("IsOutboxInsert")) {
      setup.warn(
          "predicate-other",
          key,
          "the SMT is skipped silently for any event that the predicate misses",
          "use org.outboxconnect.smt.IsOutboxInsert");
    }
  }

  /**
   * Whether the predicate is a {@code TopicNameMatches} whose pattern cannot match any topic that
   * starts with the connector's {@code topic.prefix}. Such a predicate never selects an event.
   */
  @SuppressWarnings("JdkObsolete") // Only hitEnd tells whether a longer text could match.
  private static boolean missesPrefix(Setup setup, Plugin predicate) {
    String pattern = setup.value(predicate.key("pattern"));
    String prefix = setup.value("topic.prefix");
    boolean renamed =
        setup.model.plugins(KEY).stream()
            .anyMatch(smt -> smt.type().matches("(Regex|.*Table)Router"));
    if (!predicate.type().equals("TopicNameMatches")
        || pattern.isEmpty()
        || prefix.isEmpty()
        || renamed) {
      return false;
    }
    try {
      Matcher topic = Pattern.compile(pattern).matcher(prefix);
      return !topic.matches() && !topic.hitEnd();
    } catch (PatternSyntaxException e) {
      return true;
    }
  }

  private static void unlisted(Setup setup) {
    for (String key : setup.config.keySet()) {
      if (key.matches("transforms\\.[^.]+\\.type")
          && !setup.isReference(KEY)
          && setup.model.plugins(KEY).stream().noneMatch(smt -> key.startsWith(smt.prefix()))) {
        setup.warn(
            "transform-not-listed",
            key,
            "the SMT never runs",
            Setup.movingKeys(
                REKEYS.matcher(setup.value(key)).matches(),
                "add it to the key transforms, or remove its keys"));
      }
    }
  }

  private static void completeness(Setup setup) {
    if (setup.isReference(KEY)) {
      return;
    }
    if (setup.model.transform(Plugin.ROUTER).isEmpty()) {
      boolean mayRoute =
          setup.model.plugins(KEY).stream().anyMatch(smt -> !smt.type().startsWith("Outbox"));
      setup.report(
          setup.usesOurSchema() && !mayRoute,
          "router-missing",
          KEY,
          "without EventRouter, rows reach Kafka as change records, keyed by row",
          Setup.movingKeys(
              true,
              "copy the transforms of "
                  + (setup.isOneTable() ? setup.oneTablePreset() : "outbox-cdc.json")));
    } else if (setup.usesOurSchema()) {
      Map<String, String> chain = new HashMap<>(setup.config);
      // Leave the setting on.violation out of this validation, because a separate rule, named
      // "cannot-park", checks that setting.
      chain.remove(setup.model.ruleKey("on.violation"));
      setup.rejected("chain-order", CdcValidation.validateChain(chain));
      if (setup.model.transform("OutboxHeaders").isEmpty()) {
        setup.error(
            "headers-missing",
            KEY,
            "events lose their type, headers and trace context",
            "add org.outboxconnect.smt.OutboxHeaders before EventRouter");
      }
      if (setup.model.transform("OutboxGuard").isEmpty()) {
        setup.warn(
            "guard-missing",
            KEY,
            "an invalid event fails the task without being named",
            "add org.outboxconnect.smt.OutboxGuard before EventRouter");
      }
    }
  }
}
