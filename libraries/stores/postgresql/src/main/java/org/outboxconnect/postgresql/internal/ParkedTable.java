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
 * Reads and writes the table of parked events for the polling relay. The table has one entry for
 * each parked event, and the event itself stays in the outbox table. Operators use the entries to
 * inspect the events and to release them for a retry.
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

  /**
   * Loads the entries of the parked events that belong to these buckets and are still unpublished.
   * A bucket is a group of aggregates whose events one relay publishes. The query looks up each
   * event by its primary key. {@code OFFSET 0} keeps the planner from reading all unpublished rows
   * instead.
   */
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

  /**
   * Inserts or updates the entry of a parked event. No entry is inserted if an operator has
   * repaired the event since the relay read it. The event counts as repaired if its row is marked
   * as published, or has a different aggregate type or ID.
   */
  int save(Parked parked, String reason) throws SQLException {
    return Queries.run(
        connection,
        save,
        parked.event().id(),
        // Store a null aggregate type or ID as the text "null". Such a value is possible only in an
        // outbox table without our constraints. The event's row in the outbox table still shows the
        // real null.
        String.valueOf(parked.event().aggregateType()),
        String.valueOf(parked.event().aggregateId()),
        reason,
        parked.attempts(),
        parked.state().name().toLowerCase(Locale.ROOT));
  }

  /** Removes the entries of parked events that have been published. */
  int delete(List<Event> events) throws SQLException {
    return Queries.run(
        connection,
        delete,
        connection.createArrayOf("uuid", events.stream().map(Event::id).toArray()));
  }

  /**
   * Whether an operator has newly resolved the parked events of any of these aggregates. The caller
   * passes the aggregates whose later events the relay is holding back. An aggregate counts as
   * resolved if it has no entry left in the table of parked events.
   *
   * <p>A result of true makes the caller discard its batch and read again. That is needed only once
   * for a resolved aggregate, but several calls in a row can find the same resolved aggregate. The
   * reason is that the relay keeps holding back an aggregate while its parked event is in flight,
   * even if the event's entry is gone. This method therefore returns false if it finds the same
   * resolved aggregates as the previous call.
   */
  boolean hasNewlyResolved(Set<String> aggregates) throws SQLException {
    String before = lastResolved;
    lastResolved =
        aggregates.isEmpty()
            ? NONE
            : Queries.one(
                connection,
                resolved,
                row -> row.getString(1),
                connection.createArrayOf("text", aggregates.toArray()));
    return !lastResolved.equals(NONE) && !lastResolved.equals(before);
  }
}
