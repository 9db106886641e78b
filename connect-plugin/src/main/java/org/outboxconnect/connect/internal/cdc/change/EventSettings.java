package org.outboxconnect.connect.internal.cdc.change;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Chain;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.smt.internal.row.OutboxTables;

/** What a {@link CdcEvent} needs to know about the connector's SMTs and converter. */
final class EventSettings {

  private static final int MAX_CACHED = 10_000;

  final OutboxTables tables = new OutboxTables();
  final String keyColumn;
  final String routeColumn;
  final boolean carriesBytes;
  final String cloudEventsSource;
  final SendTimes sendTimes;

  private final ConnectorModel connector;
  private final Map<String, String> topicsByRoute = new ConcurrentHashMap<>();

  EventSettings(CdcConfig config) {
    this.connector = new ConnectorModel(config.given());
    Optional<Plugin> router = connector.transform(Plugin.ROUTER);
    this.routeColumn =
        router.map(smt -> smt.setting("route.by.field", "aggregate_type")).orElse("aggregate_type");
    this.keyColumn =
        router.map(smt -> smt.setting("table.field.event.key", "aggregateid")).orElse("");
    this.carriesBytes = connector.hasOutboxConverter();
    this.cloudEventsSource = new Chain(config.given()).cloudEventsSource();
    this.sendTimes = config.sendTimes();
  }

  /** Returns the topic of a row that does not name its own, or its table's if it has no route. */
  String topicOf(@Nullable Object value, String tableTopic) {
    if (value == null) {
      return ChangeInspector.name(tableTopic);
    }
    String route = value.toString();
    String topic = topicsByRoute.get(route);
    if (topic == null) {
      topic = routed(ChangeInspector.name(route));
      if (topicsByRoute.size() > MAX_CACHED) {
        topicsByRoute.clear();
      }
      if (route.length() <= Limits.TOPIC_LENGTH) {
        topicsByRoute.put(route, topic);
      }
    }
    return topic;
  }

  private String routed(String route) {
    try {
      return ChangeInspector.name(connector.topicOf(route));
    } catch (IllegalArgumentException invalidRouter) {
      return route; // The SMT EventRouter reports its invalid settings itself.
    }
  }
}
