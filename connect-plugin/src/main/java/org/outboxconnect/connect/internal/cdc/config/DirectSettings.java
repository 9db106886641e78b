package org.outboxconnect.connect.internal.cdc.config;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the settings that are rejected with the direct reader, which decodes the WAL without
 * Debezium. That reader does not implement these settings. If the connector accepted them, the
 * reader would silently behave differently from Debezium.
 */
public final class DirectSettings {

  private static final String REMEDY = "remove it, or set reader=debezium";

  /**
   * Debezium's keys that are accepted with the direct reader. Each of them either works with the
   * direct reader too, or has no effect whichever reader is used.
   */
  private static final Pattern SHARED =
      Pattern.compile(
          "database\\.(hostname|port|dbname|user|password|ssl\\w+|tcpKeepAlive)|(slot|publication)\\.name"
              + "|topic\\.(prefix|heartbeat\\.(prefix|name))|heartbeat\\.(interval\\.ms|topics\\.prefix)|status\\.update\\.interval\\.ms"
              + "|retriable\\.restart\\.connector\\.wait\\.ms|slot\\.(max\\.retries|retry\\.delay\\.ms|failover)"
              + "|tombstones\\.on\\.delete|max\\.batch\\.size|max\\.queue\\.size\\.in\\.bytes");

  /**
   * Keys that are rejected even if Debezium's {@code ConfigDef} does not list them. Some are keys
   * that Debezium reads without declaring them. The others are this connector's own keys that apply
   * only when Debezium reads the slot.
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

  private DirectSettings() {}

  /**
   * Returns a problem for each configured key that works only when Debezium reads the slot. {@code
   * debeziumKeys} contains the keys that Debezium declares in its {@code ConfigDef}.
   */
  public static List<Problem> problems(Map<String, String> settings, Set<String> debeziumKeys) {
    return settings.keySet().stream()
        .filter(key -> debeziumKeys.contains(key) || UNDECLARED.matcher(key).matches())
        .filter(key -> !SHARED.matcher(key).matches() && !OwnedSettings.overrides(key))
        .filter(key -> !OFF.contains(key) || !"false".equalsIgnoreCase(settings.get(key)))
        .sorted()
        .map(key -> new Problem(key, "only Debezium's reader honours it", REMEDY))
        .toList();
  }
}
