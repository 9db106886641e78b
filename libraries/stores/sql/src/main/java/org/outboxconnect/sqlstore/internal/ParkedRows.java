package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/** Reads and writes the table {@code <outbox>_parked} for the polling relay. */
record ParkedRows(Table outbox, EventColumns columns, Lease lease) {

  /**
   * Loads the parked events of these buckets that are still unpublished. The query uses COALESCE
   * instead of {@code published_at IS NULL}. With the plain condition, the planner could start the
   * join by reading all unpublished rows of the outbox, instead of starting with the parked rows.
   */
  List<Parked> load(Sql sql, Set<Integer> buckets) throws SQLException {
    return sql.query(
        "SELECT %s, p.attempts, p.state, p.reason FROM %s p JOIN %s e ON e.id = p.event_id WHERE COALESCE(e.published_at, 0) = 0 AND %s IN (%s)"
            .formatted(
                columns.identity(sql),
                outbox.with("parked"),
                outbox,
                sql.dialect().bucketOf("e.aggregate_id"),
                Sql.numbers(buckets)),
        row ->
            new Parked(
                EventColumns.event(row),
                row.getInt(5),
                Parked.State.valueOf(row.getString(6).toUpperCase(Locale.ROOT)),
                row.getString(7)));
  }

  /**
   * Inserts or updates the row of a parked event. Returns false, and changes nothing, if the relay
   * has lost the {@link Lease} through which it owns its buckets.
   */
  boolean save(Sql sql, Parked parked, String reason) throws SQLException {
    Table table = outbox.with("parked");
    List<?> values =
        List.of(
            reason,
            parked.attempts(),
            parked.state().name().toLowerCase(Locale.ROOT),
            parked.event().id());
    return sql.update(
                "UPDATE %s SET reason = ?, attempts = ?, state = ?, last_at = %s WHERE event_id = ? AND %s"
                    .formatted(table, sql.dialect().nowMicros(), lease.isHeld()),
                values)
            > 0
        || sql.update(
                "INSERT INTO %s (reason, attempts, state, event_id) SELECT ?, ?, ?, ? FROM %s WHERE session_id = ?"
                    .formatted(table, outbox.with("relay")),
                values,
                lease.id)
            > 0;
  }

  int delete(Sql sql, List<Event> events) throws SQLException {
    int deleted = 0;
    for (List<String> ids : Sql.chunks(events.stream().map(Event::id).toList(), Sql.MAX_LIST)) {
      deleted +=
          sql.update(
              "DELETE FROM %s WHERE event_id IN (%s)"
                  .formatted(outbox.with("parked"), Sql.marks(ids)),
              ids);
    }
    return deleted;
  }
}
