package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/** Counts the events of an installation that have not reached Kafka. */
record Undelivered(PostgresDatabase database, List<Outbox> outboxes) {

  /** Omits the pending rows that Kafka has acknowledged. */
  private static final String ROWS =
      """
      SELECT count(*) FROM %s AS event WHERE published_at IS NULL AND NOT EXISTS (
        SELECT FROM outbox_unsettled AS sent WHERE (sent.outbox_table, sent.position, sent.id) = (%s::regclass, event.position, event.id))
      """;

  long count() throws SQLException {
    long events = 0;
    for (Outbox outbox : outboxes) {
      events += database.number(ROWS.formatted(outbox.table(), Sql.literal(outbox.table())));
    }
    return events;
  }

  static void requireNone(long events, String hint) {
    if (events > 0) {
      throw CommandException.refused(
          "%d event(s) are undelivered".formatted(events),
          hint + ", or give them up with --discard-undelivered");
    }
  }
}
