package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.SlotUsers;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Counts the events of an installation that have not reached Kafka. These are the pending rows and
 * the held events. The slot matters only for a role that deletes its own rows.
 *
 * <p>Before V37, the count is harder, because most events exist only in the slot, and a delivered
 * {@code RETAINED} row stays pending until housekeeping marks it. The slot has <em>seen</em> a row
 * that was written after the slot was created. The event of such a row is either delivered or still
 * in the slot, so the count omits the row, and reads the slot instead. The exception is a
 * <em>fallback row</em>, which a writer has left in the table because no slot could deliver it.
 */
record Undelivered(PostgresDatabase database, List<Outbox> outboxes, List<Outbox> withSlots) {

  /** Omits the rows that Kafka has acknowledged, and the held events, which are counted apart. */
  private static final String ROWS =
      """
      SELECT count(*) FROM %1$s AS event WHERE published_at IS NULL
        AND NOT EXISTS (SELECT FROM outbox_unsettled AS sent WHERE (sent.outbox_table, sent.position, sent.id) = (%2$s::regclass, event.position, event.id))
        AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE (held.outbox_table, held.row_position) = (%2$s::regclass, event.position))
      """;

  /** Returns an SQL condition that matches the rows that the slot has seen, before V37. */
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

  private static final String ROWS_BEFORE_V37 =
      """
      SELECT count(*) FROM %s AS event WHERE published_at IS NULL AND (NOT (%s) OR EXISTS (
        SELECT FROM outbox_fallback AS flag WHERE (flag.outbox_table, flag.position, flag.id) = (?::regclass, event.position, event.id)))
        AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE (held.event_id, held.outbox_table) = (event.id, ?::regclass))
      """;
  private static final String IN_SLOT_BEFORE_V37 =
      """
      SELECT count(*) FROM outbox_read_slot(?::text, ?::text, pg_current_wal_flush_lsn(), current_user, ARRAY[?::regclass::oid])
      WHERE prefix IS NULL OR prefix = 'outbox.' || array_to_string(parse_ident(?), '.')
      """;

  /** Counts the undelivered events in the tables, and in slots that no connector is reading. */
  long count() throws SQLException {
    boolean isConverted = Registry.isConverted(database);
    // Before V37, outboxctl spill has stored heartbeats in outbox_held too.
    long events =
        database.number(
            "SELECT count(*) FROM outbox_held WHERE outbox_table <> 'outbox_heartbeat'::regclass");
    for (Outbox outbox : outboxes) {
      events +=
          isConverted
              ? database.number(ROWS.formatted(outbox.table(), Sql.literal(outbox.table())))
              : rowsBeforeV37(outbox);
    }
    for (Outbox outbox : withSlots) {
      for (String slot : outbox.slots(database, "NOT active AND wal_status <> 'lost'")) {
        String publication = outbox.publicationOf(slot);
        events +=
            isConverted
                ? onlyInSlot(outbox, slot)
                : database.number(
                    IN_SLOT_BEFORE_V37, slot, publication, outbox.table(), outbox.table());
      }
    }
    return events;
  }

  private long onlyInSlot(Outbox outbox, String slot) throws SQLException {
    return database.holds("SELECT outbox_direct_writers(?::regclass) IS NULL", outbox.table())
        ? 0
        : new SlotUsers(database, slot, outbox.publicationOf(slot)).onlyInSlot(outbox.table());
  }

  private long rowsBeforeV37(Outbox outbox) throws SQLException {
    String seen = withSlots.contains(outbox) ? database.text(SEEN, outbox.table()) : null;
    return database.number(
        ROWS_BEFORE_V37.formatted(outbox.table(), requireNonNullElse(seen, "false")),
        outbox.table(),
        outbox.table());
  }

  /** Whether a connector is reading one of the slots, and has not yet confirmed the given LSN. */
  boolean isReading(String lsn) throws SQLException {
    for (Outbox outbox : withSlots) {
      if (!outbox.slotsBehind(database, lsn).isEmpty()) {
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
