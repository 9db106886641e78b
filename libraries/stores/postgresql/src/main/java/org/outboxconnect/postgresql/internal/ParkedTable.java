package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;

/** The rows of events that can't be published, which others read and release. */
final class ParkedTable {

  private final Connection connection;
  private final String load;
  private final String save;
  private final String delete;

  ParkedTable(Connection connection, OutboxTable table) {
    this.connection = connection;
    this.load =
        """
        SELECT event.position, event.id::text, event.aggregate_type, event.aggregate_id,
          parked.attempts, upper(parked.state), parked.reason
        FROM %s AS parked CROSS JOIN LATERAL (
          SELECT position, id, aggregate_type, aggregate_id, published_at FROM %s
          WHERE id = parked.event_id OFFSET 0) AS event -- by the primary key, not by what is unpublished
        WHERE event.published_at IS NULL AND %s = ANY (?)
        """
            .formatted(table.parked(), table.name(), BucketLocks.bucketOf("parked.aggregate_id"));
    this.save =
        """
        INSERT INTO %s AS parked (event_id, aggregate_type, aggregate_id, reason, attempts, state)
        VALUES (?::uuid, ?, ?, ?, ?, ?)
        ON CONFLICT (event_id) DO UPDATE
        SET reason = excluded.reason, attempts = excluded.attempts, state = excluded.state, last_at = now()
        """
            .formatted(table.parked());
    this.delete = "DELETE FROM %s WHERE event_id = ANY (?)".formatted(table.parked());
  }

  /** The rows of our buckets whose events are unpublished. */
  List<Parked> load(Set<Integer> buckets) throws SQLException {
    return Queries.query(
        connection,
        load,
        row ->
            new Parked(
                OutboxReader.eventOf(row),
                row.getInt(5),
                Parked.State.valueOf(row.getString(6)),
                row.getString(7)),
        connection.createArrayOf("integer", buckets.toArray()));
  }

  /** Inserts or updates the row. */
  int save(Parked parked, String reason) throws SQLException {
    return Queries.run(
        connection,
        save,
        parked.event().id(),
        // NULL only without our constraints, which the row of the event says as well.
        String.valueOf(parked.event().aggregateType()),
        String.valueOf(parked.event().aggregateId()),
        reason,
        parked.attempts(),
        parked.state().name().toLowerCase(Locale.ROOT));
  }

  /** Removes the rows of events that have been published. */
  int delete(List<Event> events) throws SQLException {
    return Queries.run(
        connection,
        delete,
        connection.createArrayOf("uuid", events.stream().map(Event::id).toArray()));
  }
}
