package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Counts the events of an installation that have not reached Kafka. Such an event is in a slot, in
 * {@code outbox_held} or in an outbox table.
 *
 * <p>A {@code RETAINED} row needs special care, because its column {@code published_at} stays null
 * until housekeeping sets it, even if the event has reached Kafka. A count of all rows without
 * {@code published_at} would therefore include delivered events.
 *
 * <p>The slot has <em>seen</em> a row if the row's insert is in the WAL that the slot decodes. That
 * is the case for a row that was written after the slot was created. The event of a seen row is
 * either delivered or still in the slot. This class therefore ignores the seen rows, and counts
 * their undelivered events by reading the slot. The exception is a <em>fallback row</em>, which is
 * an event that was left in the outbox table because no slot could deliver it. Such a row is
 * counted even if the slot has seen it.
 */
final class Undelivered {

  /**
   * A query that returns the text of an SQL condition on the outbox's {@code position} column. The
   * condition matches the rows that the slot has seen. {@link #ROWS} leaves the matching rows out
   * of its count, unless they are fallback rows.
   */
  private static final String SEEN =
      """
      SELECT format('position > %s AND position <= %s', baseline, outbox_last_position(outbox_table))
      FROM outbox_registry, outbox_baseline(outbox_table, slot_name::name, publication_name::name, shards) AS baseline
      WHERE outbox_table = ?::regclass AND relay <> 'polling' AND baseline IS NOT NULL
        AND outbox_last_position(outbox_table) IS NOT NULL AND outbox_relay_obstacle(outbox_table) IS NULL
        AND NOT EXISTS (
          SELECT FROM outbox_shards AS shard
          WHERE shard.outbox_table = outbox_registry.outbox_table AND outbox_slot_skip(shard.slot_name) IS NOT NULL)
      """;

  private static final String ROWS =
      """
      SELECT count(*) FROM %s AS event WHERE published_at IS NULL AND (NOT (%s) OR EXISTS (
        SELECT FROM outbox_fallback AS flag WHERE (flag.outbox_table, flag.position, flag.id) = (?::regclass, event.position, event.id)))
        AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE (held.event_id, held.outbox_table) = (event.id, ?::regclass))
      """;
  private static final String IN_SLOT =
      """
      SELECT count(*) FROM outbox_read_slot(?::text, ?::text, pg_current_wal_flush_lsn(), current_user, ARRAY[?::regclass::oid])
      WHERE prefix IS NULL OR prefix = 'outbox.' || array_to_string(parse_ident(?), '.')
      """;

  private final PostgresDatabase database;
  private final List<Outbox> outboxes;
  private final List<Outbox> withSlots;
  private final Map<String, String> seen = new HashMap<>();

  Undelivered(PostgresDatabase database, List<Outbox> outboxes, List<Outbox> withSlots) {
    this.database = database;
    this.outboxes = outboxes;
    this.withSlots = withSlots;
  }

  /** Counts the undelivered rows, and the events in slots that no connector is reading. */
  long count() throws SQLException {
    long events = outsideSlots();
    for (Outbox outbox : withSlots) {
      for (String slot : outbox.slots(database, "NOT active")) {
        String publication = outbox.publications().get(outbox.slots().indexOf(slot));
        events += database.number(IN_SLOT, slot, publication, outbox.table(), outbox.table());
      }
    }
    return events;
  }

  /** Counts the undelivered events that no slot has. */
  long outsideSlots() throws SQLException {
    for (Outbox outbox : withSlots) {
      if (outbox.slots(database, "true").isEmpty()) {
        continue; // The command has retired the slot, so its last range still applies.
      }
      seen.remove(outbox.table());
      String range = database.text(SEEN, outbox.table());
      if (range != null) {
        seen.put(outbox.table(), range);
      }
    }
    return rows();
  }

  /**
   * Counts the events in {@code outbox_held} and the unpublished rows. It leaves out the rows that
   * a slot has seen, unless they are fallback rows. To recognize the seen rows, it uses the {@link
   * #SEEN} condition from the last call of {@link #outsideSlots}.
   */
  long rows() throws SQLException {
    // outboxctl spill moves heartbeat rows into outbox_held along with the events. Heartbeats are
    // not events, so the query leaves them out.
    long rows =
        database.number(
            "SELECT count(*) FROM outbox_held WHERE outbox_table <> 'outbox_heartbeat'::regclass");
    for (Outbox outbox : outboxes) {
      rows +=
          database.number(
              ROWS.formatted(outbox.table(), seen.getOrDefault(outbox.table(), "false")),
              outbox.table(),
              outbox.table());
    }
    return rows;
  }

  /** Whether a connector is reading one of the slots, and has not yet confirmed the given LSN. */
  boolean isReading(String lsn) throws SQLException {
    for (Outbox outbox : withSlots) {
      if (!outbox
          .slots(database, "active AND confirmed_flush_lsn < " + Sql.literal(lsn))
          .isEmpty()) {
        return true;
      }
    }
    return false;
  }

  static void requireNone(long events, String hint) {
    if (events > 0) {
      throw CommandException.refused(
          "%d event(s) are undelivered".formatted(events),
          hint + ", or give them up with --discard-undelivered");
    }
  }
}
