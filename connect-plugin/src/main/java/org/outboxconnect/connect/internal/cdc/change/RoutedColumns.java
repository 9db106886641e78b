package org.outboxconnect.connect.internal.cdc.change;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;

/**
 * Checks the columns that the SMT {@code EventRouter} puts into records. If only Debezium can
 * convert such a column, the record's bytes would depend on where the relay has read the row.
 */
public final class RoutedColumns {

  private static final List<String> KEYS =
      List.of(
          "table.fields.additional.placement",
          "table.field.event.timestamp",
          "table.field.event.key",
          "table.field.event.payload");

  private static final List<String> OF_AN_EVENT =
      List.of(
          "id",
          "aggregate_type",
          "aggregate_id",
          "event_type",
          "payload",
          "headers",
          "position",
          "transient");

  private RoutedColumns() {}

  /** Returns the names of the columns without which the connector cannot make a row's record. */
  public static Set<String> neededBy(CdcConfig config) {
    Set<String> needed = new HashSet<>(OF_AN_EVENT);
    routed(config).forEach(routed -> needed.add(routed.column));
    if (new ConnectorModel(config.given())
        .transforms().stream()
            .anyMatch(smt -> Boolean.parseBoolean(smt.setting("created.at.header", "")))) {
      needed.add("created_at");
    }
    return needed;
  }

  /** Returns a problem for each routed column that the connector cannot convert. */
  public static List<Problem> problems(
      CdcConfig config, String outbox, Map<String, ColumnType> types) {
    return routed(config).stream()
        .filter(routed -> types.get(routed.column) == ColumnType.OTHER)
        .map(routed ->
            new Problem(
                routed.key,
                "only Debezium can convert the type of column [%s] in [%s], so an event that the connector reads itself would get other bytes. No event is lost"
                    .formatted(routed.column, outbox),
                "remove the column from this key, or give it a text or integer type, boolean, uuid, json, jsonb, timestamptz or bytea"))
        .toList();
  }

  /** A column, and the connector's key that names it. */
  private record Routed(String column, String key) {}

  private static List<Routed> routed(CdcConfig config) {
    List<Routed> routed = new ArrayList<>();
    Plugin router = new ConnectorModel(config.given()).transform(Plugin.ROUTER).orElse(null);
    if (router == null) {
      return routed;
    }
    for (String key : KEYS) {
      for (String placement : ConnectorModel.split(router.setting(key, ""))) {
        routed.add(new Routed(placement.split(":", -1)[0], router.key(key)));
      }
    }
    return routed;
  }
}
