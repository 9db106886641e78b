package org.outboxconnect.connect.internal.cdc.change;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

  private RoutedColumns() {}

  /** Returns a problem for each routed column that the connector cannot convert. */
  public static List<Problem> problems(
      CdcConfig config, String outbox, Map<String, ColumnType> types) {
    List<Problem> problems = new ArrayList<>();
    Plugin router = new ConnectorModel(config.given()).transform(Plugin.ROUTER).orElse(null);
    if (router == null) {
      return problems;
    }
    for (String key : KEYS) {
      for (String placement : ConnectorModel.split(router.setting(key, ""))) {
        String column = placement.split(":", -1)[0];
        if (types.get(column) == ColumnType.OTHER) {
          problems.add(
              new Problem(
                  router.key(key),
                  "only Debezium can convert the type of column [%s] in [%s], so an event that the connector reads itself would get other bytes. No event is lost"
                      .formatted(column, outbox),
                  "remove the column from this key, or give it a text or integer type, boolean, uuid, json, jsonb, timestamptz or bytea"));
        }
      }
    }
    return problems;
  }
}
