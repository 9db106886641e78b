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

  /** Returns the statement that lists rows as held. The hash is an SQL expression. */
  static String hold(String table, String condition, String hash, String state) {
    return """
    SELECT outbox_cdc_list_held('outbox', '%1$s', array_agg(position), array_agg(id), array_agg((%3$s)::bigint),
      array_agg('Order.events'::text), array_agg('%4$s'::text), array_agg(NULL::text))
    FROM %1$s WHERE %2$s\
    """
        .formatted(table, condition, hash, state);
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
        "SELECT outbox_cdc_settle_rows(?, ?::regclass, ?::text[]::bigint[], ?::text[]::uuid[])",
        slot,
        table,
        rows.stream().map(row -> row.get("position")).toArray(String[]::new),
        rows.stream().map(row -> row.get("id")).toArray(String[]::new));
  }

  static List<String> deliverFromTable(Connection connection) throws SQLException {
    return deliverFromTable(connection, "outbox", "outbox");
  }

  /**
   * Settles the rows of a table in schema public that wait for a slot, and returns their payloads.
   */
  static List<String> deliverFromTable(Connection connection, String slot, String table)
      throws SQLException {
    String isWaiting =
        Sql.texts(
                connection,
                "SELECT outbox_served_filter(?, ?::regclass) || ' AND ' || outbox_waiting_condition(?::regclass)",
                slot,
                table,
                table)
            .get(0);
    List<Map<String, String>> rows =
        Sql.texts(
                connection,
                "SELECT position, id, payload FROM %s AS event WHERE %s ORDER BY position"
                    .formatted(table, isWaiting))
            .stream()
            .map(row -> row.split("\\|", 3))
            .map(row -> Map.of("position", row[0], "id", row[1], "payload", row[2]))
            .toList();
    settle(connection, slot, "public." + table, rows);
    return rows.stream().map(row -> row.get("payload")).toList();
  }
}
