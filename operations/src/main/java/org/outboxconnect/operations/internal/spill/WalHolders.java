package org.outboxconnect.operations.internal.spill;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Explains to the user why PostgreSQL still keeps WAL on the disk after a spill, for example
 * because of an open transaction or another slot. In a <i>spill</i>, {@code outboxctl spill} moves
 * the events of a stalled slot into a table, so that PostgreSQL can release the WAL.
 */
final class WalHolders {

  private static final String HOLDERS =
      """
      WITH own AS (
        SELECT *, confirmed_flush_lsn - restart_lsn AS behind, pg_size_bytes(current_setting('wal_segment_size')) AS segment
        FROM pg_replication_slots WHERE slot_name = ?::name),
      oldest AS (
        SELECT name, age(xid) FROM (
          SELECT format('transaction %s of process %s', backend_xid, pid) || coalesce(', open since ' || date_trunc('second', xact_start), ''), backend_xid
          FROM pg_stat_activity
          UNION ALL SELECT format('prepared transaction %L', gid), transaction FROM pg_prepared_xacts) AS open (name, xid)
        WHERE xid::text = ANY (?::text[]) ORDER BY 2 DESC LIMIT 1)
      SELECT format('Slot %s still retains %s for decoding. ', slot_name, pg_size_pretty(behind)) || coalesce(
        (SELECT format('It keeps all WAL since the start of %s.', name) FROM oldest),
        'A later run releases that, after the server has written its next running-transactions record, about every 15 seconds.')
      FROM own WHERE behind > segment
      UNION ALL
      SELECT format('%s slot %s retains %s.', initcap(other.slot_type), other.slot_name, pg_size_pretty(pg_current_wal_lsn() - other.restart_lsn))
      FROM own, pg_replication_slots AS other WHERE own.restart_lsn - other.restart_lsn > segment
      UNION ALL
      SELECT format('WAL archiving has been failing at %s, so all WAL from there on is kept.', last_failed_wal)
      FROM pg_stat_archiver WHERE last_failed_time > coalesce(last_archived_time, '-infinity') AND current_setting('archive_mode') <> 'off'
      UNION ALL
      SELECT format('wal_keep_size keeps %s.', size) FROM current_setting('wal_keep_size') AS size WHERE size <> '0'
      """;

  private WalHolders() {}

  /**
   * Returns the IDs of the open transactions that have written something, including prepared
   * transactions.
   */
  static String[] openTransactions(PostgresDatabase database) throws SQLException {
    return database
        .query(
            "SELECT backend_xid FROM pg_stat_activity WHERE backend_xid IS NOT NULL UNION ALL SELECT transaction FROM pg_prepared_xacts",
            row -> row.getString(1))
        .toArray(String[]::new);
  }

  /**
   * Returns one sentence for each thing that still keeps WAL on the disk.
   *
   * @param openBefore the transactions that were open before the spill
   */
  static List<String> of(PostgresDatabase database, String slot, String[] openBefore)
      throws SQLException {
    return database.query(HOLDERS, row -> row.getString(1), slot, openBefore);
  }
}
