package org.outboxconnect.bench.polling;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.outboxconnect.bench.event.TracedEvent;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.PollingSide;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * One aggregate whose first event is too large to send, so that the relay parks it and holds the
 * rest. It has the topic of the backlog, and its events are older.
 *
 * @param count events behind the parked one
 */
record HeldEvents(PostgresServer postgres, PollingSide side, String aggregateType, int count) {

  /** The limit that the relay needs: the table rejects an event above the default one. */
  static final int MAX_RECORD_BYTES = 10_000;

  private static final String AGGREGATE = "held";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final String INSERT =
      """
      INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      SELECT gen_random_uuid(), ?, ?, ?, ?::jsonb, ?::jsonb FROM generate_series(1, ?)
      """;
  private static final String PARKED =
      "SELECT count(*) FROM outbox_parked WHERE aggregate_id = ? AND state = 'parked'";
  private static final String UNPUBLISHED =
      "SELECT count(*) FROM outbox WHERE aggregate_id = ? AND published_at IS NULL";

  /**
   * Events per second of a backlog that is drained while these are held.
   *
   * @param relay has relayed only its first event, whose sequence is 0
   * @throws IllegalStateException if the event is not parked, or another one is not held
   */
  double drainThroughput(RunningRelay relay, int backlog) throws Exception {
    TracedEvent held = new TracedEvent(aggregateType, backlog + 1L);
    String note = "x".repeat(MAX_RECORD_BYTES);
    insert(held, "{\"n\": %d, \"note\": \"%s\"}".formatted(held.sequence(), note), 1);
    Wait.require("a parked event", TIMEOUT, () -> select(PARKED) == 1);
    insert(held, held.payload(), count);
    checkpoint();
    DrainClock clock = new DrainClock();
    relay.drain(
        backlog,
        sequence -> {
          if (sequence == held.sequence()) {
            throw new IllegalStateException("An event of the held aggregate has reached Kafka");
          }
          clock.accept(sequence);
        });
    requireHeld();
    return clock.eventsPerSecond();
  }

  private void requireHeld() throws SQLException {
    long parked = select(PARKED);
    long waiting = select(UNPUBLISHED) - parked;
    if (parked != 1 || waiting != count) {
      throw new IllegalStateException(
          "Expected 1 parked and %d held events after the drain, found %d and %d"
              .formatted(count, parked, waiting));
    }
  }

  private void insert(TracedEvent event, String payload, int copies) throws SQLException {
    try (Connection connection = connect();
        PreparedStatement insert = connection.prepareStatement(INSERT)) {
      insert.setString(1, aggregateType);
      insert.setString(2, AGGREGATE);
      insert.setString(3, TracedEvent.EVENT_TYPE);
      insert.setString(4, payload);
      insert.setString(5, event.headers());
      insert.setInt(6, copies);
      insert.executeUpdate();
    }
  }

  /** A drain without held events also starts from a checkpoint. */
  private void checkpoint() throws SQLException {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute("CHECKPOINT");
    }
  }

  private long select(String query) throws SQLException {
    try (Connection connection = connect();
        PreparedStatement statement = connection.prepareStatement(query)) {
      statement.setString(1, AGGREGATE);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return row.getLong(1);
      }
    }
  }

  private Connection connect() throws SQLException {
    return postgres.dataSource(side.database()).getConnection();
  }
}
