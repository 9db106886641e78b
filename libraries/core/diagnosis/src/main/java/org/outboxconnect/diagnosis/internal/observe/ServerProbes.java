package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions.Oldest;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.Settings;
import org.outboxconnect.diagnosis.internal.sample.SlotStatistics;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * The queries with which the monitor samples a server. Queries that keep state between polls are in
 * other classes.
 */
final class ServerProbes {

  private ServerProbes() {}

  static ServerIdentity identity(Session session) throws SQLException {
    return session.one(
        """
        SELECT s.system_identifier, c.timeline_id,
               (extract(epoch FROM pg_catalog.pg_postmaster_start_time()) * 1000000)::int8 AS started
        FROM pg_catalog.pg_control_system() AS s, pg_catalog.pg_control_checkpoint() AS c
        """,
        row ->
            new ServerIdentity(
                row.number("system_identifier"),
                Math.toIntExact(row.number("timeline_id")),
                Objects.requireNonNullElse(row.instantOrNull("started"), Instant.EPOCH)));
  }

  /** Reads the server's settings. A setting that this version lacks is absent from the result. */
  static Settings settings(Session session) throws SQLException {
    return new Settings(
        byName(
            session,
            """
            SELECT name, CASE source WHEN 'session' THEN reset_val ELSE setting END AS setting, unit
            FROM pg_catalog.pg_settings
            WHERE name IN ('max_slot_wal_keep_size', 'wal_keep_size', 'max_wal_size', 'wal_segment_size',
                           'wal_level', 'wal_sender_timeout', 'checkpoint_timeout', 'max_replication_slots',
                           'max_wal_senders', 'logical_decoding_work_mem', 'archive_mode',
                           'sync_replication_slots', 'synchronized_standby_slots', 'transaction_timeout',
                           'idle_replication_slot_timeout', 'max_active_replication_origins',
                           'synchronous_standby_names')
            UNION ALL
            SELECT name, setting, NULL
            FROM unnest('{pg_failover_slots.standby_slot_names, pg_failover_slots.standby_slots_min_confirmed}'::text[]) AS name,
              pg_catalog.current_setting(name, true) AS setting
            WHERE setting IS NOT NULL
            """,
            row ->
                Map.entry(
                    row.text("name"),
                    new Settings.Value(row.text("setting"), row.textOrNull("unit")))));
  }

  /**
   * Reads whether commits are blocked because they wait for synchronous standbys. Either of two
   * checks can show this:
   *
   * <ul>
   *   <li>Too few standbys are streaming. This check applies only if the {@code synchronous_commit}
   *       setting of the monitor's own role waits for standbys. The services may use a different
   *       setting, so the check can miss that their commits are blocked.
   *   <li>A COMMIT of any session has taken ten seconds, and is waiting for a standby. This check
   *       does not depend on the monitor's {@code synchronous_commit}, and also detects a standby
   *       that is connected but stuck.
   * </ul>
   */
  static boolean lacksStandbys(Session session) throws SQLException {
    return SynchronousStandbys.lacking(session.connection()).isPresent()
        || session.one(
            """
            SELECT pg_catalog.current_setting('synchronous_standby_names') <> '' AND EXISTS (
              SELECT FROM pg_catalog.pg_stat_activity
              WHERE wait_event = 'SyncRep' AND query ~* '^[[:space:]]*(commit|end)[[:>:]]'
                AND query_start < clock_timestamp() - interval '10 seconds') AS waits
            """,
            row -> row.flag("waits"));
  }

  /** Reads the names of the connections that show a CDC task's role. Every role can see them. */
  static List<String> taskConnections(Session session) throws SQLException {
    return session.list(
        "SELECT application_name FROM pg_catalog.pg_stat_activity WHERE application_name ~ '^outbox-(reader|standby) '",
        row -> row.text("application_name"));
  }

  static Duration checkpoint(Session session) throws SQLException {
    return session.one(
        "SELECT extract(epoch FROM clock_timestamp() - checkpoint_time) AS age FROM pg_catalog.pg_control_checkpoint()",
        row -> row.age("age"));
  }

  /**
   * Reads the open transactions that have a transaction ID, in all databases. Without {@code
   * pg_read_all_stats}, the server shows the IDs of other roles' transactions but not when they
   * began. The oldest transaction cannot be determined then, so this method throws if that
   * privilege is missing.
   */
  static OpenTransactions writers(Session session) throws SQLException {
    // Check the privilege first. Without this check, a missing privilege would be reported only
    // while another role happens to be writing.
    if (!session.one(
        "SELECT pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE') AS may_see",
        row -> row.flag("may_see"))) {
      throw new SQLException(
          "transactions of other roles are hidden", SqlState.INSUFFICIENT_PRIVILEGE);
    }
    return transactions(
        session,
        """
        SELECT count(*) OVER () AS total, count(*) FILTER (WHERE xact_start IS NULL) OVER () AS hidden,
               extract(epoch FROM clock_timestamp() - xact_start) AS age, datname AS database,
               pid || ' ' || coalesce(nullif(application_name, ''), backend_type, '') AS who
        FROM pg_catalog.pg_stat_activity
        WHERE backend_xid IS NOT NULL AND pid <> pg_catalog.pg_backend_pid()
        ORDER BY xact_start
        LIMIT 1
        """);
  }

  static OpenTransactions prepared(Session session) throws SQLException {
    return transactions(
        session,
        """
        SELECT count(*) OVER () AS total, 0 AS hidden, extract(epoch FROM clock_timestamp() - prepared) AS age,
          database, gid AS who
        FROM pg_catalog.pg_prepared_xacts
        ORDER BY prepared
        LIMIT 1
        """);
  }

  /**
   * Runs a query about open transactions. The query must return one row with the oldest transaction
   * and the total count, or no row if no transaction is open.
   */
  private static OpenTransactions transactions(Session session, String query) throws SQLException {
    List<OpenTransactions> found =
        session.list(
            query,
            row -> {
              if (row.number("hidden") > 0) {
                throw new SQLException(
                    "some transactions are hidden", SqlState.INSUFFICIENT_PRIVILEGE);
              }
              return new OpenTransactions(
                  row.number("total"),
                  new Oldest(row.age("age"), row.textOrNull("database"), row.text("who")));
            });
    return found.isEmpty() ? new OpenTransactions(0, null) : found.get(0);
  }

  static Map<String, SlotStatistics> statistics(Session session) throws SQLException {
    return byName(
        session,
        """
        SELECT slot_name, spill_bytes, stream_bytes, total_txns,
               (extract(epoch FROM stats_reset) * 1000000)::int8 AS reset_micros
        FROM pg_catalog.pg_stat_replication_slots
        """,
        row ->
            Map.entry(
                row.text("slot_name"),
                new SlotStatistics(
                    row.number("spill_bytes"),
                    row.number("stream_bytes"),
                    row.number("total_txns"),
                    row.instantOrNull("reset_micros"))));
  }

  static Archiver archiver(Session session) throws SQLException {
    return session.one(
        """
        SELECT archived_count, failed_count,
               extract(epoch FROM clock_timestamp() - last_archived_time) AS archived_age,
               extract(epoch FROM clock_timestamp() - last_failed_time) AS failed_age,
               (extract(epoch FROM stats_reset) * 1000000)::int8 AS reset_micros
        FROM pg_catalog.pg_stat_archiver
        """,
        row ->
            new Archiver(
                row.number("archived_count"),
                row.number("failed_count"),
                row.ageOrNull("archived_age"),
                row.ageOrNull("failed_age"),
                row.instantOrNull("reset_micros")));
  }

  /** Measures the WAL directory. The cost grows with the number of segments: 18 ms for 6,000. */
  static WalDirectory walDirectory(Session session) throws SQLException {
    return session.one(
        "SELECT count(*) AS files, coalesce(sum(size), 0)::int8 AS bytes FROM pg_catalog.pg_ls_waldir()",
        row -> new WalDirectory(row.number("files"), row.number("bytes")));
  }

  /**
   * Writes a transactional logical decoding message, and returns the message's LSN. Even a
   * read-only session may write such a message.
   *
   * <p>This method is for the <i>canary</i>, the monitor's test of how long a connector takes to
   * confirm an LSN. By default, that LSN is the current end of the WAL. The canary can be
   * configured to write a message instead, and to use that message's LSN.
   *
   * <p>The canary waits until the connector has confirmed the returned LSN. That LSN has to be the
   * message's, and not that of the commit that follows the message. A connector that has processed
   * the message may confirm a position before the end of the transaction. The canary would then
   * keep waiting for the commit's LSN, although the message has arrived.
   *
   * <p>The commit does not wait for a synchronous standby, so that a missing standby does not stall
   * the poll.
   */
  static Lsn emit(Session session, String prefix, String text) throws SQLException {
    return session.one(
        "SELECT pg_catalog.pg_logical_emit_message(true, ?, ?) - '0/0'::pg_lsn AS written, pg_catalog.set_config('synchronous_commit', 'local', true)",
        row -> row.lsn("written"),
        prefix,
        text);
  }

  private static <T> Map<String, T> byName(
      Session session, String query, Session.Reader<Map.Entry<String, T>> entry)
      throws SQLException {
    return session.list(query, entry).stream()
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
