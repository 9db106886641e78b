package org.outboxconnect.operations.internal.audit;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyOut;

/**
 * Reads the rows of an outbox that match a filter. The command {@code outboxctl audit} compares
 * these rows with the records in Kafka.
 */
record OutboxReader(PostgresDatabase database, Outbox outbox, Filter filter) {

  /** The conditions that select the rows to audit. A null component matches every row. */
  record Filter(@Nullable String aggregateType, @Nullable String since, @Nullable String until) {}

  /**
   * Selects the rows of one pass. The audit reads the outbox in several passes, so that the rows of
   * each pass fit in memory. The component {@code of} is the number of passes. A row belongs to
   * this pass if the hash of its aggregate ID, modulo the number of passes, equals {@code number}.
   */
  record Part(int number, int of) {}

  private static final int COPY_HEADER_BYTES = 19;

  /**
   * A query that returns SQL text: the FROM and WHERE clauses that select the audited rows. The
   * command {@code outboxctl replay} sends an event again by inserting a copy of the event's row.
   * The clauses leave out those copies.
   */
  private static final String SOURCE =
      """
      SELECT concat_ws(' AND ',
        format(' FROM %s AS event WHERE NOT jsonb_exists_any(headers, ''{__outbox.eventId,__outbox.ownEventId}'')', ?::text),
        format('mod(hashtext(aggregate_id) & 2147483647, %s) = %s', ?::integer, ?::integer),
        'aggregate_type = ' || quote_literal(?::text),
        'created_at >= ' || quote_literal(?::text), 'created_at < ' || quote_literal(?::text))
      """;

  /**
   * The statement that reads the audited rows. It uses COPY, which streams one row at a time,
   * whatever the size of the payloads.
   */
  private static final String COPY =
      """
      COPY (
        SELECT id, position, date_part('epoch', created_at), aggregate_type, aggregate_id, event_type,
          payload::text, headers::text, published_at IS NOT NULL,
          id IN (SELECT discarded.id FROM outbox_discarded AS discarded WHERE discarded.outbox_table = %d),
          published_at IS NULL AND %s %s) TO STDOUT (FORMAT binary)
      """;

  long count(Part part) throws SQLException {
    return database.number("SELECT count(*)" + source(part));
  }

  /** Whether the filter selects any row that stays after its delivery. */
  boolean hasRetainedRows() throws SQLException {
    return database.holds(
        "SELECT EXISTS (SELECT%s AND to_jsonb(event) ->> 'transient' IS DISTINCT FROM 'true')"
            .formatted(source(new Part(0, 1))));
  }

  private String source(Part part) throws SQLException {
    return requireNonNull(
        database.text(
            SOURCE,
            outbox.table(),
            part.of(),
            part.number(),
            filter.aggregateType(),
            filter.since(),
            filter.until()));
  }

  /**
   * Reads the rows of one pass from a single database snapshot. It counts the rows, calls {@code
   * sinks} with that count to create a consumer, passes each row to the consumer, and returns the
   * consumer.
   */
  <T extends Consumer<Row>> T read(Part part, IntFunction<T> sinks) throws SQLException {
    Connection connection = database.connection();
    connection.setAutoCommit(false);
    try {
      database.executeScript(
          "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SET LOCAL jit = off; SET LOCAL row_security = off");
      T sink = sinks.apply(Math.toIntExact(count(part)));
      copy(connection.unwrap(PGConnection.class).getCopyAPI().copyOut(copyStatement(part)), sink);
      return sink;
    } finally {
      if (!connection.isClosed()) {
        connection.rollback();
        connection.setAutoCommit(true);
      }
    }
  }

  private String copyStatement(Part part) throws SQLException {
    String parked = database.text("SELECT outbox_parked_table(?::regclass)", outbox.table());
    return COPY.formatted(
        database.number("SELECT ?::regclass::oid", outbox.table()),
        parked == null ? "false" : "id IN (SELECT event_id FROM %s)".formatted(parked),
        source(part));
  }

  private static void copy(CopyOut copy, Consumer<Row> sink) throws SQLException {
    try {
      int skip = COPY_HEADER_BYTES;
      for (byte[] message = copy.readFromCopy(); message != null; message = copy.readFromCopy()) {
        ByteBuffer fields = ByteBuffer.wrap(message).position(skip);
        skip = 0;
        // Each row starts with its field count. The binary COPY format ends with a trailer whose
        // field count is -1, which is skipped.
        if (fields.getShort() > 0) {
          sink.accept(new Row(fields));
        }
      }
    } finally {
      if (copy.isActive()) {
        // Cancel an unfinished COPY. While it is active, the rollback in read() would wait forever.
        copy.cancelCopy();
      }
    }
  }

  /** Passes the ID of each event that an operator has discarded from the quarantine. */
  void readDiscarded(Consumer<UUID> sink) throws SQLException {
    database
        .query(
            "SELECT left(record, 36)::uuid FROM outbox_quarantine_resolved WHERE outcome = 'discarded' AND record ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}@'",
            row -> row.getObject(1, UUID.class))
        .forEach(sink);
  }

  /**
   * Passes the ID of each event that the CDC connector has <i>parked</i>, because it could not send
   * it. The connector lists such events in the table {@code outbox_held}.
   */
  void readParked(Consumer<UUID> sink) throws SQLException {
    if (database.holds("SELECT pg_relation_size('outbox_held') > 0")) {
      database
          .query(
              "SELECT event_id FROM outbox_held WHERE outbox_table = ?::regclass AND state = 'parked'",
              row -> row.getObject(1, UUID.class),
              outbox.table())
          .forEach(sink);
    }
  }
}
