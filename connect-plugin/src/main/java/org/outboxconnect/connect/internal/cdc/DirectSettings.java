package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;

/** What the direct reader refuses, because it would otherwise differ from Debezium's silently. */
final class DirectSettings {

  private static final String REMEDY = "remove it, or set reader=debezium";

  /** Debezium's keys that the connector honours, or that have no effect with either reader. */
  private static final Pattern SHARED =
      Pattern.compile(
          "database\\.(hostname|port|dbname|user|password|ssl\\w+|tcpKeepAlive)|(slot|publication)\\.name"
              + "|topic\\.(prefix|heartbeat\\.(prefix|name))|heartbeat\\.(interval\\.ms|topics\\.prefix)|status\\.update\\.interval\\.ms"
              + "|retriable\\.restart\\.connector\\.wait\\.ms|slot\\.(max\\.retries|retry\\.delay\\.ms|failover)"
              + "|tombstones\\.on\\.delete|max\\.batch\\.size|max\\.queue\\.size\\.in\\.bytes");

  /** Keys that Debezium reads without declaring them, and the connector's keys for that reader. */
  private static final Pattern UNDECLARED =
      Pattern.compile(
          "(signal|notification|internal|snapshot|incremental|openlineage|post\\.processors|converters)(\\..*)?"
              + "|fast\\.path\\.enabled|poll\\.interval\\.ms|extended\\.headers\\.enabled");

  /** The direct reader behaves as if these were false. */
  private static final Set<String> OFF =
      Set.of("extended.headers.enabled", "provide.transaction.metadata");

  private static final List<String> COLUMN_KEYS =
      List.of(
          "table.fields.additional.placement",
          "table.field.event.timestamp",
          "table.field.event.key",
          "table.field.event.payload");

  private static final String TYPES =
      """
      SELECT attname, atttypid FROM pg_publication_tables
      JOIN pg_namespace AS home ON nspname = schemaname
      JOIN pg_class AS class ON (relnamespace, relname) = (home.oid, tablename)
      JOIN pg_attribute ON attrelid = class.oid
      WHERE pubname = ?::name AND attname = ANY (?::name[])
        AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'aggregate_type')
      """;

  private DirectSettings() {}

  /** The settings that only Debezium's reader honours, given the keys that Debezium declares. */
  static List<Problem> problems(Map<String, String> settings, Set<String> debeziumKeys) {
    return settings.keySet().stream()
        .filter(key -> debeziumKeys.contains(key) || UNDECLARED.matcher(key).matches())
        .filter(key -> !SHARED.matcher(key).matches() && !OwnedSettings.overrides(key))
        .filter(key -> !OFF.contains(key) || !"false".equalsIgnoreCase(settings.get(key)))
        .sorted()
        .map(key -> new Problem(key, "only Debezium's reader honours it", REMEDY))
        .toList();
  }

  /** Throws if EventRouter would put a column into records whose value differs from Debezium's. */
  static void requireConvertible(CdcConfig config, String table, Map<String, ColumnType> columns) {
    if (!columns.containsKey("aggregate_type")) {
      return;
    }
    routedColumns(config)
        .forEach(
            (column, key) -> {
              if (columns.get(column) == ColumnType.OTHER) {
                throw new ConnectException(
                    "The direct reader cannot convert the type of column [%s] in [%s], which %s names. No event is lost. [Hint: %s]"
                        .formatted(
                            column,
                            table,
                            key,
                            config.isDirect()
                                ? "set reader=debezium"
                                : "it reads the spilled events, so omit that column until they are sent"));
              }
            });
  }

  /** Why spilled changes, which the direct reader's decoder reads, would differ; or empty. */
  static String spillObstacle(CdcConfig config, CdcConnection database) throws SQLException {
    for (String key : List.of("converters", "post.processors")) {
      if (!config.given().getOrDefault(key, "").isBlank()) {
        return "its connector has Debezium's %s, which spilled events would bypass".formatted(key);
      }
    }
    Set<String> own = routedColumns(config).keySet();
    own.removeAll(Column.OF_AN_OUTBOX.keySet());
    List<Map.Entry<String, Integer>> types =
        own.isEmpty()
            ? List.of()
            : database.query(
                TYPES,
                row -> Map.entry(row.getString(1), (int) row.getLong(2)),
                config.publication(),
                own.toArray(String[]::new));
    return types.stream()
        .filter(column -> ColumnType.withOid(column.getValue()) == ColumnType.OTHER)
        .findFirst()
        .map(
            column ->
                "its connector sends column \"%s\", whose type only Debezium converts"
                    .formatted(column.getKey()))
        .orElse("");
  }

  /** The columns that EventRouter puts into records, with the key that names each. */
  private static Map<String, String> routedColumns(CdcConfig config) {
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
