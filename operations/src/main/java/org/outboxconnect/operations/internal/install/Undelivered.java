package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/** Counts the events of an installation that have not reached Kafka. */
final class Undelivered {

  /**
   * Builds an SQL condition on the outbox's {@code position} column. It selects the retained rows
   * that the slot has seen, which means that their inserts are in the slot's stream. {@link #ROWS}
   * leaves out the rows that match, because the slot delivers them. It makes an exception for
   * fallback rows, which can match although the slot does not deliver them.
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
    long events = 0;
    for (Outbox outbox : withSlots) {
      seen.remove(outbox.table());
      String range = database.text(SEEN, outbox.table());
      if (range != null) {
        seen.put(outbox.table(), range);
      }
      for (String slot : outbox.slots(database, "NOT active")) {
        String publication = outbox.publications().get(outbox.slots().indexOf(slot));
        events += database.number(IN_SLOT, slot, publication, outbox.table(), outbox.table());
      }
    }
    return events + rows();
  }

  /**
   * Counts the held events and the unpublished rows. It leaves out the rows that the last {@link
   * #count} found to have been seen by a slot, because those are counted by reading the slot.
   */
  long rows() throws SQLException {
    long rows =
        database.number( // Leave out the heartbeat rows, which outboxctl spill also moves into
            // outbox_held.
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

  /** Whether a slot is being read and has not yet confirmed the given LSN. */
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
