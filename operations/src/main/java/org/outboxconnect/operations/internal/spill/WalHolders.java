package org.outboxconnect.operations.internal.spill;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/** Finds what would keep a slot's WAL on the disk even if the slot were dropped. */
final class WalHolders {

  /**
   * Another slot counts if it retains this slot's oldest WAL segment too. However, the slots of
   * several outboxes stall together when Kafka is down, and their spills must not wait for each
   * other forever. A slot that may belong to another outbox therefore counts only if it is older,
   * so that the oldest one is dropped first.
   */
  private static final String HOLDERS =
      """
      WITH own AS (
        SELECT slot_name, database, restart_lsn, pg_size_bytes(current_setting('wal_segment_size')) AS segment
        FROM pg_replication_slots WHERE slot_name = ?::name AND restart_lsn IS NOT NULL)
      SELECT format('%s slot %s', other.slot_type, other.slot_name) FROM own, pg_replication_slots AS other
      WHERE other.slot_name <> ALL (?::name[]) AND div(other.restart_lsn - '0/0', segment) <= div(own.restart_lsn - '0/0', segment)
        AND ((other.restart_lsn, other.slot_name) < (own.restart_lsn, own.slot_name) OR other.plugin IS DISTINCT FROM 'pgoutput'
          OR other.database = own.database AND other.slot_name::text NOT IN (SELECT slot_name FROM outbox_shards)
            AND (SELECT count(*) = 1 FROM pg_tables WHERE tablename = 'outbox_registry'))
      UNION ALL
      SELECT format('WAL archiving, which fails at %s', last_failed_wal) FROM own, pg_stat_archiver
      WHERE last_failed_time > coalesce(last_archived_time, '-infinity') AND current_setting('archive_mode') <> 'off'
        AND last_failed_wal COLLATE "C" <= pg_walfile_name(restart_lsn + 1)
      UNION ALL
      SELECT format('wal_keep_size = %s', size) FROM own, current_setting('wal_keep_size') AS size
      WHERE pg_size_bytes(size) > pg_current_wal_lsn() - restart_lsn
      """;

  private WalHolders() {}

  /**
   * Describes each slot or setting that retains the same WAL as the given slot.
   *
   * @param dropped the slots that this run intends to drop, including the given one
   */
  static List<String> of(PostgresDatabase database, String slot, List<String> dropped)
      throws SQLException {
    return database.texts(HOLDERS, slot, dropped);
  }
}
