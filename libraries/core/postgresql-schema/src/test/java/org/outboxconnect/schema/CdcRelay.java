package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The calls that OutboxCdcSource makes, for slot and publication {@code outbox}. */
final class CdcRelay {

  private static final String FLAGS = "outbox_cdc_fallback('outbox', 'outbox', 100000)";

  private CdcRelay() {}

  static void register(Connection connection) throws SQLException {
    Sql.run(connection, "SELECT outbox_cdc_register('outbox', 'outbox', true)");
  }

  /** Reports that Kafka has acknowledged everything, as a connector that deletes copies. */
  static final String BEAT =
      "SELECT outbox_beat('outbox', now()) FROM set_config('outbox.healthy_age', '25 s', true) AS age, set_config('outbox.parks', 'true', true)";

  /** Registers, and makes writers store a safety copy of every transient event. */
  static void copyEverything(Connection connection) throws SQLException {
    register(connection);
    Sql.run(connection, "SELECT outbox_set_copy_after('0s')", BEAT, BEAT);
  }

  /** Reads and confirms the whole slot. */
  static void catchUp(Connection connection) throws SQLException {
    Sql.run(
        connection,
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())",
        "UPDATE outbox_slots SET relay_lsn = confirmed_flush_lsn FROM pg_replication_slots AS s"
            + " WHERE s.slot_name = outbox_slots.slot_name");
  }

  /** Returns the payloads of the fallback rows in the order of delivery, and acknowledges them. */
  static List<String> publishFallbackRows(Connection connection) throws SQLException {
    List<String> payloads =
        Sql.texts(
            connection,
            "SELECT payload FROM %s WITH ORDINALITY JOIN outbox ON id = row_id ORDER BY ordinality"
                .formatted(FLAGS));
    Sql.run(
        connection,
        "SELECT outbox_cdc_delivered('outbox', array_agg(flag_lsn), array_agg(row_position),"
            + " array_agg(row_id)) FROM "
            + FLAGS);
    return payloads;
  }
}
