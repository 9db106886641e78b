package org.outboxconnect.connect.internal.cdc.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;

/**
 * Finds the settings that are rejected with the direct reader, which decodes the WAL without
 * Debezium. That reader does not implement them, so accepting them would make it behave differently
 * from Debezium without any warning.
 */
public final class DirectSettings {

  private static final String REMEDY = "remove it, or set reader=debezium";

  /** Debezium's keys that the connector honours, or that have no effect with either reader. */
  private static final Pattern SHARED =
      Pattern.compile(
          "database\\.(hostname|port|dbname|user|password|ssl\\w+|tcpKeepAlive)|(slot|publication)\\.name"
              + "|topic\\.(prefix|heartbeat\\.(prefix|name))|heartbeat\\.(interval\\.ms|topics\\.prefix)|status\\.update\\.interval\\.ms"
              + "|retriable\\.restart\\.connector\\.wait\\.ms|slot\\.(max\\.retries|retry\\.delay\\.ms|failover)"
              + "|tombstones\\.on\\.delete|max\\.batch\\.size|max\\.queue\\.size\\.in\\.bytes");

  /**
   * Keys that Debezium reads without declaring them, and this connector's own keys that apply only
   * when Debezium reads the slot.
   */
  private static final Pattern UNDECLARED =
      Pattern.compile(
          "(signal|notification|internal|snapshot|incremental|openlineage|post\\.processors|converters)(\\..*)?"
              + "|fast\\.path\\.enabled|poll\\.interval\\.ms|extended\\.headers\\.enabled");

  /**
   * The keys that are accepted only with the value false, because the direct reader always behaves
   * as if they were false.
   */
  private static final Set<String> OFF =
      Set.of("extended.headers.enabled", "provide.transaction.metadata");

  private static final List<String> COLUMN_KEYS =
      List.of(
          "table.fields.additional.placement",
          "table.field.event.timestamp",
          "table.field.event.key",
          "table.field.event.payload");

  private DirectSettings() {}

  /** The settings that only Debezium's reader honours, given the keys that Debezium declares. */
  public static List<Problem> problems(Map<String, String> settings, Set<String> debeziumKeys) {
    return settings.keySet().stream()
        .filter(key -> debeziumKeys.contains(key) || UNDECLARED.matcher(key).matches())
        .filter(key -> !SHARED.matcher(key).matches() && !OwnedSettings.overrides(key))
        .filter(key -> !OFF.contains(key) || !"false".equalsIgnoreCase(settings.get(key)))
        .sorted()
        .map(key -> new Problem(key, "only Debezium's reader honours it", REMEDY))
        .toList();
  }

  /**
   * Returns the columns that Debezium's SMT {@code EventRouter} puts into records. Each column is
   * mapped to the configuration key that names it.
   */
  public static Map<String, String> routedColumns(CdcConfig config) {
    Map<String, String> columns = new LinkedHashMap<>();
    Plugin router = new ConnectorModel(config.given()).transform(Plugin.ROUTER).orElse(null);
    if (router != null) {
      for (String key : COLUMN_KEYS) {
        for (String placement : ConnectorModel.split(router.setting(key, ""))) {
          columns.putIfAbsent(placement.split(":", -1)[0], router.key(key));
        }
      }
    }
    return columns;
  }
}
