package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** The calls that OutboxCdcSource makes, by default for slot and publication {@code outbox}. */
final class CdcRelay {

  /** Reports that Kafka has acknowledged everything. */
  static final String BEAT =
      "SELECT outbox_beat('outbox', now()) FROM set_config('outbox.parks', 'true', true)";

  private CdcRelay() {}

  static void register(Connection connection) throws SQLException {
    Sql.run(connection, "SELECT outbox_cdc_register('outbox', 'outbox')");
  }

  /** Reads the slot, settles its rows of public.outbox, and returns their payloads. */
  static List<String> deliver(Connection connection) throws SQLException {
    List<Map<String, String>> rows = DecodedInserts.next(connection);
    settle(connection, "outbox", "public.outbox", rows);
    return rows.stream().map(row -> row.get("payload")).toList();
  }

  /** Settles decoded rows, as after Kafka's acknowledgment. */
  static void settle(
      Connection connection, String slot, String table, List<Map<String, String>> rows)
      throws SQLException {
    Sql.texts(
        connection,
        "SELECT outbox_cdc_settle(?, ?, ?::text[]::bigint[], ?::text[]::uuid[], '{}')",
        slot,
        table,
        rows.stream().map(row -> row.get("position")).toArray(String[]::new),
        rows.stream().map(row -> row.get("id")).toArray(String[]::new));
  }

  static List<String> deliverFromTable(Connection connection) throws SQLException {
    return deliverFromTable(connection, "outbox", "outbox");
  }

  /**
   * Settles the rows of a table in schema public that wait up to its baseline, and returns their
   * payloads. The slot and its publication have the same name.
   */
  static List<String> deliverFromTable(Connection connection, String slot, String table)
      throws SQLException {
    List<Map<String, String>> rows =
        Sql.texts(
                connection,
                """
                SELECT event.position, event.id, event.payload
                FROM outbox_cdc_baselines('%1$s', '%1$s', true) AS baseline,
                     outbox_cdc_waiting('%1$s', '%2$s', -1e18::bigint, coalesce(last_from_table, 1e18::bigint), '{}', 100000) AS page,
                     %2$s AS event
                WHERE baseline.table_name = '%2$s' AND event.position = ANY (page.positions)
                ORDER BY event.position\
                """
                    .formatted(slot, table))
            .stream()
            .map(row -> row.split("\\|", 3))
            .map(row -> Map.of("position", row[0], "id", row[1], "payload", row[2]))
            .toList();
    settle(connection, slot, "public." + table, rows);
    return rows.stream().map(row -> row.get("payload")).toList();
  }
}
