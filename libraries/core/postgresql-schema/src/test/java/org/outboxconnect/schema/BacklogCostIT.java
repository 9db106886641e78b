package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.schema.internal.admin.PostgresClient;
import org.outboxconnect.schema.internal.admin.PostgresInboxAdmin;

/**
 * Counts what each repeated statement reads beside a backlog, and beside one of five times that.
 */
@Tag("extended")
class BacklogCostIT {

  /** Above every limit, so that the larger backlog has no reason to cost more. */
  private static final int SMALL = 12_000;

  /** What {@code status} and the health check read, through their own code. */
  private static final String ADMIN_STATUS = "OutboxAdmin.status()";

  private static final List<String> OF_OBSERVERS =
      List.of("TABLE outbox_status", "SELECT outbox_is_replaying('outbox')");

  private static final List<String> OF_CDC =
      List.of(
          "SELECT outbox_cdc_check('outbox', 'outbox')",
          "SELECT outbox_cdc_register('outbox', 'outbox', true)",
          CdcRelay.BEAT,
          "SELECT outbox_cdc_outboxes('outbox', 'outbox')",
          "SELECT outbox_cdc_tidy('outbox', 2000)",
          "SELECT outbox_cdc_sequences(ARRAY['outbox'::regclass::oid])",
          "SELECT outbox_cdc_refused_events('outbox')",
          "SELECT outbox_cdc_held_changes('outbox', 0)",
          "SELECT outbox_cdc_held_among('outbox', '{1, -1}')",
          "SELECT outbox_cdc_next_held('outbox', 'outbox', 6000, 100)",
          "SELECT outbox_spill_obstacle('outbox')",
          ADMIN_STATUS);

  private static final String COUNTERS =
      """
      SELECT sum(pg_stat_get_xact_tuples_returned(oid)), sum(pg_stat_get_xact_blocks_fetched(oid))
      FROM pg_class WHERE relnamespace = 'public'::regnamespace
      """;

  private record Cost(long rows, long buffers) {}

  @ParameterizedTest
  @EnumSource
  void should_read_no_more_beside_a_larger_backlog(Backlog backlog) throws Exception {
    Map<String, Cost> small = costs(backlog, SMALL);
    Map<String, Cost> large = costs(backlog, 5 * SMALL);

    assertThat(small.values()).anyMatch(cost -> cost.rows > 0 && cost.buffers > 0);
    SoftAssertions.assertSoftly(softly ->
        small.forEach((statement, cost) -> {
          // An index of the larger one can have one more level.
          softly
              .assertThat(large.get(statement).rows)
              .as("Rows: " + statement)
              .isLessThan(cost.rows * 3 / 2 + 100);
          softly
              .assertThat(large.get(statement).buffers)
              .as("Buffers: " + statement)
              .isLessThan(cost.buffers * 8 / 5 + 50);
        }));
  }

  @Test
  void should_count_the_dead_letters_of_each_consumer_up_to_a_limit() throws Exception {
    try (TestDatabase database = TestDatabase.empty(19);
        PostgresClient client =
            new PostgresClient(
                database.server().dataSource(database.name()), null, Duration.ofMinutes(1))) {
      SchemaScripts.INBOX.apply(database.admin());
      database.run(
          """
          INSERT INTO inbox_parked (consumer, topic, partition, record_offset, reason, attempts)
          SELECT CASE WHEN n <= 250000 THEN 'billing' ELSE 'shipping' END, 't', 0, n, 'waits', 0 FROM generate_series(1, 250002) AS n
          """);
      for (String statistics : List.of("SELECT 1", "ANALYZE inbox_parked")) {
        Sql.run(client.connection(), statistics, "BEGIN");
        long before = counters(client).rows;

        assertThat(PostgresInboxAdmin.backlogs(client.connection(), "inbox_parked"))
            .map(each -> each.consumer() + " " + each.deadLetters() + " " + each.isEstimated())
            .containsExactly("billing 100001 true", "shipping 2 false");
        assertThat(counters(client).rows - before).as(statistics).isBetween(100_000L, 101_000L);
        Sql.run(client.connection(), "COMMIT");
      }
    }
  }

  private static Map<String, Cost> costs(Backlog backlog, int events) throws Exception {
    Map<String, Cost> costs = new LinkedHashMap<>();
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(19);
        Connection backup = database.connect()) {
      CdcRelay.register(database.admin());
      database.run("VACUUM ANALYZE");
      for (String table : List.of("outbox", "outbox_held")) {
        database.run("ALTER TABLE " + table + " SET (autovacuum_enabled = off)");
      }
      Sql.run(backup, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1");

      backlog.create(database, events);
      measure(database, backlog, "with the statistics of empty tables", costs);
      database.run("ANALYZE outbox, outbox_held");
      measure(database, backlog, "with current statistics", costs);
      backlog.drain(database);
      measure(database, backlog, "drained under a snapshot", costs);
    }
    return costs;
  }

  /** The first rounds of a relay move its bookmarks past what has changed. */
  private static void measure(
      TestDatabase database, Backlog backlog, String phase, Map<String, Cost> costs)
      throws SQLException {
    List<String> statements =
        new ArrayList<>(
            backlog == Backlog.POLLED
                ? List.of("SELECT outbox_polling_register('outbox')")
                : OF_CDC);
    statements.addAll(OF_OBSERVERS);
    try (PostgresClient client =
        new PostgresClient(
            database.server().dataSource(database.name()), null, Duration.ofMinutes(1))) {
      for (int round = 0; round < 3; round++) {
        for (String statement : statements) {
          costs.put(statement + ", " + phase, cost(client, statement));
        }
      }
    }
  }

  private static Cost cost(PostgresClient client, String statement) throws SQLException {
    Sql.run(client.connection(), "BEGIN");
    Cost before = counters(client);
    if (statement.equals(ADMIN_STATUS)) {
      new PostgresAdmin(client).outbox("outbox").status();
    } else {
      Sql.run(client.connection(), statement);
    }
    Cost after = counters(client);
    Sql.run(client.connection(), "COMMIT");
    return new Cost(after.rows - before.rows, after.buffers - before.buffers);
  }

  private static Cost counters(PostgresClient client) throws SQLException {
    return client.query(COUNTERS, row -> new Cost(row.getLong(1), row.getLong(2))).get(0);
  }
}
