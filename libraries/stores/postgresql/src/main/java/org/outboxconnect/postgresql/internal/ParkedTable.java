package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;

/**
 * The relay's access to the table of parked events, in which operators inspect the events and
 * release them for a retry.
 */
final class ParkedTable {

  private static final String NONE = "0";

  private final Connection connection;
  private final String load;
  private final String save;
  private final String delete;
  private final String resolved;
  private String lastResolved = NONE;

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
        SELECT * FROM (VALUES (?::uuid, ?::text, ?::text, ?::text, ?::integer, ?::text)) AS given (id, type, key)
        WHERE EXISTS (SELECT FROM %1$s WHERE event_id = given.id) OR NOT EXISTS ( -- unless it was repaired since it was read
          SELECT FROM %2$s WHERE id = given.id
          HAVING bool_and(published_at IS NOT NULL OR aggregate_type <> given.type OR aggregate_id <> given.key))
        ON CONFLICT (event_id) DO UPDATE
        SET aggregate_type = excluded.aggregate_type,
          reason = excluded.reason, attempts = excluded.attempts, state = excluded.state, last_at = now()
        """
            .formatted(table.parked(), table.name());
    this.resolved =
        "SELECT coalesce(sum(hashtextextended(name, 0)), 0)::text FROM (SELECT unnest(?::text[]) EXCEPT SELECT aggregate_type || ' ' || aggregate_id FROM %s) AS resolved (name)"
            .formatted(table.parked());
    this.delete = "DELETE FROM %s WHERE event_id = ANY (?)".formatted(table.parked());
  }

  /** Loads the entries of these buckets whose events are still unpublished. */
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

  /** Inserts or updates the entry of a parked event. */
  int save(Parked parked, String reason) throws SQLException {
    return Queries.run(
        connection,
        save,
        parked.event().id(),
        // Store a missing aggregate type or ID as the text "null". They can be missing only in an
        // outbox without our constraints, and the event's own row still shows that they are null.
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

  /**
   * Whether some of these blocked aggregates have no row left in the table of parked events,
   * because an operator has resolved their events. If consecutive calls find the same aggregates,
   * only the first returns true. They can find the same aggregates because the relay keeps blocking
   * an aggregate while its event is in flight, even if the event's row is gone.
   */
  boolean hasNewlyResolved(Set<String> aggregates) throws SQLException {
    String before = lastResolved;
    lastResolved =
        aggregates.isEmpty()
            ? NONE
            : Queries.query(
                    connection,
                    resolved,
                    row -> row.getString(1),
                    connection.createArrayOf("text", aggregates.toArray()))
                .get(0);
    return !lastResolved.equals(NONE) && !lastResolved.equals(before);
  }
}
