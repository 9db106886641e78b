package org.outboxconnect.operations.internal.server;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.internal.standby.StandbyCopy;
import org.outboxconnect.storeadmin.Finding;

/**
 * Inspects the standby servers that can delay an outbox. PostgreSQL can make a logical slot wait
 * until certain standbys have received the WAL. The queries need no privilege, but return more
 * information to a member of {@code pg_monitor}.
 *
 * <p>This class also checks the standbys' copies of a <i>failover slot</i>. A failover slot is a
 * logical slot that standbys copy, so that it survives a failover. A standby may lack the copy, or
 * may have a <i>stale</i> slot instead. A stale slot is one that does not advance, such as the slot
 * that a former primary has kept.
 *
 * <p>The primary cannot see a standby's slots directly. It sees only their oldest {@code
 * catalog_xmin}, which the standby reports through its physical slot. {@link StandbyCopy} uses that
 * value to judge whether the standby has a healthy copy.
 */
public final class StandbySlots {

  /**
   * Reads the state of each physical slot that the outbox's slots wait for. The setting {@code
   * synchronized_standby_slots} lists those physical slots. Columns that PostgreSQL 17 has added
   * are read through JSON, so that the query also runs on older servers.
   *
   * <p>The extension pg_failover_slots has a similar list of physical slots, but can be configured
   * to wait for only some of the listed slots. The query includes the extension's list only if the
   * extension waits for all of them.
   */
  private static final String ENTRIES =
      """
      WITH logical AS (
        SELECT slot_name = ANY (?::name[]) AND database = current_database() AS is_own, active, age(catalog_xmin) AS age,
          restart_lsn, to_jsonb(slot) @> '{"failover": true}' AS failover
        FROM pg_replication_slots AS slot WHERE slot_type = 'logical' AND wal_status <> 'lost')
      SELECT DISTINCT setting, entry, restart_lsn - '0/0' AS received, pg_current_wal_flush_lsn() - '0/0' AS flushed,
        CASE WHEN slot_name IS NULL THEN 'does not exist' WHEN slot_type <> 'physical' THEN 'is not a physical slot'
          WHEN wal_status = 'lost' THEN 'is invalidated' WHEN NOT slot.active THEN 'has no standby connected' END AS fault,
        catalog_xmin::text, age(slot.xmin)::int8 AS xmin_age, age(catalog_xmin)::int8 AS catalog_age,
        own.age AS own_age, own.active AS is_read, (SELECT max(age) FROM logical WHERE failover) AS oldest_age,
        (SELECT replay_lsn FROM pg_stat_replication WHERE pid = active_pid) >= (SELECT min(restart_lsn) FROM logical WHERE failover) AS replayed
      FROM (SELECT max(age) AS age, bool_and(active) AS active FROM logical WHERE is_own AND failover) AS own,
      LATERAL (SELECT 'synchronized_standby_slots' WHERE own.age IS NOT NULL
        UNION ALL SELECT 'pg_failover_slots.standby_slot_names' FROM logical
        WHERE is_own AND current_setting('pg_failover_slots.standby_slots_min_confirmed', true) = '-1') AS settings (setting),
      regexp_matches(current_setting(setting, true), '"([^"]*)"|([^\\s,]+)', 'g') AS part,
      coalesce(part[1], lower(part[2])) AS entry LEFT JOIN pg_replication_slots AS slot ON slot_name = entry
      ORDER BY 1, 2
      """;

  /**
   * How long to wait for a standby to confirm WAL. A short wait is enough, because a standby
   * confirms WAL as soon as it has flushed that WAL to disk.
   */
  private static final Duration CONFIRMATION = Duration.ofSeconds(5);

  private static final Duration POLL = Duration.ofMillis(200);

  /**
   * The state of one physical slot that is listed in a setting such as {@code
   * synchronized_standby_slots}. The component {@code fault} says why no standby streams through
   * that slot, and is null if a standby does.
   */
  public record Entry(
      String setting,
      String name,
      long received,
      long flushed,
      @Nullable String fault,
      @Nullable String catalogXmin,
      StandbyCopy copy) {}

  private record Watched(Entry first, Entry last) {}

  private final PostgresDatabase database;
  private final String table;
  private final List<String> slots;

  /** Prepares to inspect the standbys of an outbox, without querying the database yet. */
  public StandbySlots(PostgresDatabase database, String table, List<String> slots) {
    this.database = database;
    this.table = table;
    this.slots = slots;
  }

  /**
   * Returns a finding for each standby that holds back the outbox's slot. One that only receives
   * slowly counts if the outbox's events are late.
   */
  public List<Finding> holding(boolean isDelayed) throws SQLException {
    List<Finding> findings = new ArrayList<>();
    for (Watched each : watch(CONFIRMATION, StandbySlots::isBehind)) {
      if (each.last.fault != null) {
        findings.add(holding(each.last, each.last.fault));
      } else if (isBehind(each) && each.last.received == each.first.received) {
        findings.add(holding(each.last, "has a standby that is connected but confirms no WAL"));
      } else if (isBehind(each) && isDelayed) {
        findings.add(holding(each.last, "has a standby that receives WAL too slowly"));
      }
    }
    return findings;
  }

  private static boolean isBehind(Watched entry) {
    return entry.last.fault == null && entry.last.received < entry.first.flushed;
  }

  private Finding holding(Entry entry, String fault) {
    return new Finding(
        true,
        "standby-blocks-slot",
        table,
        "Its slot waits for [%s] in %s, which %s".formatted(entry.name, entry.setting, fault),
        "Events are not delivered, and WAL accumulates",
        "let the standby stream through a valid physical slot of that name. If it is gone, remove %s from %s and run `SELECT pg_reload_conf()` (docs/operations/failover.md#when-a-standby-holds-the-slot-back)"
            .formatted(entry.name, entry.setting));
  }

  /**
   * Returns the connected standbys whose copy of the outbox's failover slot is not proven to keep
   * up with the slot on the primary. If a copy seems to be missing or has stopped advancing, this
   * method watches the copy for up to 90 seconds.
   */
  public List<Entry> doubtfulCopies() throws SQLException {
    return watch(StandbyCopy.PATIENCE, each -> each.last.copy.isSuspect() && !hasFollowed(each))
        .stream()
        .filter(each -> each.last.copy != StandbyCopy.FOLLOWS && !hasFollowed(each))
        .map(Watched::last)
        .filter(entry -> entry.fault == null)
        .toList();
  }

  /**
   * Whether a standby's copy is healthy, although the last reading of {@link #watch} has classified
   * it as stale.
   *
   * <p>A reading classifies a copy as stale when the copy is behind the primary's slot. Under load,
   * however, a healthy copy may be behind at every reading, so this method does not require the
   * copy to catch up. Either of two signs is enough: the copy was level with the primary's slot at
   * the first reading, or the copy has advanced since the first reading. A slot that is really
   * stale never advances.
   */
  private static boolean hasFollowed(Watched entry) {
    return entry.last.copy == StandbyCopy.STALE
        && (entry.first.copy == StandbyCopy.FOLLOWS
            || !Objects.equals(entry.first.catalogXmin, entry.last.catalogXmin));
  }

  /**
   * Reads the standby slots repeatedly, until {@code isUndecided} holds for none of them or the
   * time is up. Returns the first and the last reading of each slot.
   */
  private List<Watched> watch(Duration patience, Predicate<Watched> isUndecided)
      throws SQLException {
    long deadline = System.nanoTime() + patience.toNanos();
    List<Entry> first = read();
    List<Watched> watched = first.stream().map(entry -> new Watched(entry, entry)).toList();
    while (watched.stream().anyMatch(isUndecided) && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(POLL.toNanos());
      watched = new ArrayList<>();
      for (Entry now : read()) {
        for (Entry then : first) {
          if (then.name.equals(now.name) && then.setting.equals(now.setting)) {
            watched.add(new Watched(then, now));
          }
        }
      }
    }
    return watched;
  }

  private List<Entry> read() throws SQLException {
    return database.query(ENTRIES, StandbySlots::entry, (Object) slots.toArray(String[]::new));
  }

  private static Entry entry(ResultSet row) throws SQLException {
    String setting = row.getString("setting");
    String fault = row.getString("fault");
    StandbyCopy copy =
        StandbyCopy.of(
            row.getBoolean("replayed"),
            row.getObject("xmin_age", Long.class),
            row.getObject("catalog_age", Long.class),
            row.getLong("own_age"),
            row.getLong("oldest_age"));
    // The state of the standby's copy is unknown if no standby streams through the physical slot.
    // The state is also unknown if the copy seems to keep up, but nothing is reading the outbox's
    // slot. The outbox's slot then does not advance, so even a stale slot on the standby can stay
    // level with it.
    boolean isHidden = fault != null || (copy == StandbyCopy.FOLLOWS && !row.getBoolean("is_read"));
    return new Entry(
        setting,
        row.getString("entry"),
        row.getLong("received"),
        row.getLong("flushed"),
        fault,
        row.getString("catalog_xmin"),
        isHidden || setting.startsWith("pg_failover_slots") ? StandbyCopy.UNKNOWN : copy);
  }
}
