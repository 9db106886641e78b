package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.ServerPosition;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * Reads the slots, their walsenders and the server's WAL position. One statement reads all of them,
 * so that the distances between their LSNs are consistent. The statement works on a primary and on
 * a standby, and needs no privilege. Without {@code pg_read_all_stats}, however, the server hides
 * the walsenders.
 *
 * <p>The <em>head</em> is the server's end of WAL. On a standby, the head is the greater of the
 * last received LSN and the last replayed LSN. The received LSN alone would not be enough, for two
 * reasons. A standby that does not stream WAL has no received LSN. And just after a standby has
 * started, its received LSN can be behind its replayed LSN.
 *
 * <p>On Amazon Aurora, {@code pg_current_wal_lsn()} fails unless logical replication is enabled. If
 * the function fails, the position of the last checkpoint is used as the head.
 */
final class SlotsProbe implements Probe<PositionedSlots> {

  /**
   * The columns that PostgreSQL 17 has added. Version 16 has {@code conflicting} too, but sets it
   * after any invalidation, not only after a recovery conflict. A slot counts as a synced copy only
   * on a standby, because {@code synced} stays true after a promotion.
   */
  private static final String SINCE_17 =
      """
      sl.conflicting AS conflicting, sl.invalidation_reason, sl.failover,
      extract(epoch FROM clock_timestamp() - sl.inactive_since) AS inactive_age,
      sl.synced AND pos.standby AS synced,
      (SELECT max(age(catalog_xmin))::int8 FROM pg_catalog.pg_replication_slots
        WHERE failover AND invalidation_reason IS NULL) AS failover_xmin_age,
      snd.replay_lsn >= (SELECT min(restart_lsn) FROM pg_catalog.pg_replication_slots
        WHERE failover AND invalidation_reason IS NULL) AS failover_replayed
      """;

  private static final String BEFORE_17 =
      """
      NULL::bool AS conflicting, NULL::text AS invalidation_reason, NULL::bool AS failover,
      NULL::float8 AS inactive_age, NULL::bool AS synced,
      NULL::int8 AS failover_xmin_age, NULL::bool AS failover_replayed
      """;

  private static final String QUERY =
      """
      WITH pos AS (
        SELECT standby,
               CASE WHEN standby
                    THEN GREATEST(pg_catalog.pg_last_wal_receive_lsn(), pg_catalog.pg_last_wal_replay_lsn())
                    ELSE pg_catalog.pg_current_wal_lsn() END AS head,
               CASE WHEN standby THEN pg_catalog.pg_last_wal_replay_lsn()
                    ELSE pg_catalog.pg_current_wal_lsn() END AS decodable
        FROM (SELECT pg_catalog.pg_is_in_recovery() AS standby) AS role)
      SELECT pos.standby, pos.head - '0/0'::pg_lsn AS head, pos.decodable - '0/0'::pg_lsn AS decodable,
             sl.slot_name, sl.slot_type, sl.plugin, sl.database, sl.active, sl.active_pid,
             sl.database <> pg_catalog.current_database() AS in_other_database, sl.wal_status, sl.safe_wal_size, sl.two_phase,
             age(sl.xmin)::int8 AS xmin_age, age(sl.catalog_xmin)::int8 AS catalog_xmin_age,
             sl.catalog_xmin::text::int8 AS catalog_xmin,
             sl.restart_lsn - '0/0'::pg_lsn AS restart, sl.confirmed_flush_lsn - '0/0'::pg_lsn AS confirmed,
             snd.application_name, snd.state, snd.sync_state, snd.sent_lsn - '0/0'::pg_lsn AS sent,
             (extract(epoch FROM snd.reply_time) * 1000000)::int8 AS reply_micros,
             extract(epoch FROM clock_timestamp() - snd.reply_time) AS reply_age,
             act.wait_event, %s
      FROM pos
      LEFT JOIN pg_catalog.pg_replication_slots AS sl ON NOT sl.temporary
      LEFT JOIN pg_catalog.pg_stat_replication AS snd ON snd.pid = sl.active_pid
      LEFT JOIN pg_catalog.pg_stat_activity AS act ON act.pid = sl.active_pid
      ORDER BY sl.slot_name
      """;

  private static final String CURRENT_LSN = "pg_catalog.pg_current_wal_lsn()";
  private static final String CHECKPOINT_LSN =
      "(pg_catalog.pg_control_checkpoint()).checkpoint_lsn";

  private record Found(ServerPosition position, @Nullable SlotSample slot) {}

  @Override
  public PositionedSlots read(Session session) throws SQLException {
    List<Found> rows = rows(session);
    return new PositionedSlots(
        rows.get(0).position(), // Even without slots, one row holds the position.
        rows.stream().map(Found::slot).filter(Objects::nonNull).toList());
  }

  private static List<Found> rows(Session session) throws SQLException {
    String query = query(session.version());
    if (session.hasCurrentLsn) {
      try {
        return session.list(query, SlotsProbe::found);
      } catch (SQLException failure) {
        if (!SqlState.NOT_IN_PREREQUISITE_STATE.equals(failure.getSQLState())) {
          throw failure;
        }
        session.hasCurrentLsn = false;
      }
    }
    return session.list(query.replace(CURRENT_LSN, CHECKPOINT_LSN), SlotsProbe::found);
  }

  static String query(int version) {
    return QUERY.formatted(version >= 170000 ? SINCE_17 : BEFORE_17);
  }

  private static Found found(Row row) throws SQLException {
    return new Found(
        new ServerPosition(row.flag("standby"), row.lsn("head"), row.lsn("decodable")),
        SlotRow.read(row));
  }
}
