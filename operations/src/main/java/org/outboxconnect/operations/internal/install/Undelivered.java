package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.SlotUsers;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Counts the events of an installation that have not reached Kafka. These are the pending rows and
 * the held events. The slot matters only for a role that deletes its own rows.
 */
record Undelivered(PostgresDatabase database, List<Outbox> outboxes, List<Outbox> withSlots) {

  /**
   * Omits the rows that Kafka has acknowledged, and the held events, which are counted apart. Both
   * name a moved row by its first position, which is read through JSON because V39 lacks it.
   */
  private static final String ROWS =
      """
      SELECT count(*) FROM %1$s AS event WHERE published_at IS NULL
        AND NOT EXISTS (SELECT FROM outbox_unsettled AS sent WHERE (sent.outbox_table, sent.id) = (%2$s::regclass, event.id)
          AND sent.position IN (event.position, (to_jsonb(event) ->> 'first_position')::bigint))
        AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE (held.outbox_table, held.event_id) = (%2$s::regclass, event.id)
          AND held.row_position IN (event.position, (to_jsonb(event) ->> 'first_position')::bigint))
      """;

  /** Counts the undelivered events in the tables, and in slots that no connector is reading. */
  long count() throws SQLException {
    long events = database.number("SELECT count(*) FROM outbox_held");
    for (Outbox outbox : outboxes) {
      events += database.number(ROWS.formatted(outbox.table(), Sql.literal(outbox.table())));
    }
    for (Outbox outbox : withSlots) {
      for (String slot : outbox.slots(database, "NOT active AND wal_status <> 'lost'")) {
        events += onlyInSlot(outbox, slot);
      }
    }
    return events;
  }

  private long onlyInSlot(Outbox outbox, String slot) throws SQLException {
    return database.holds("SELECT outbox_direct_writers(?::regclass) IS NULL", outbox.table())
        ? 0
        : new SlotUsers(database, slot, outbox.publicationOf(slot)).onlyInSlot(outbox.table());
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
