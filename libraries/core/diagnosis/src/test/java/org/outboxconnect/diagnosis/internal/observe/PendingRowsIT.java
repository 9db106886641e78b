package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.history.Unpublished;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The pending rows of an outbox whose connector has not delivered them. */
@Tag("extended")
class PendingRowsIT {

  private static final String KEEP =
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload)"
          + " SELECT gen_random_uuid(), 'Order', 'o-1', 'OrderPlaced', '{}'"
          + " FROM generate_series(1, %d)";

  @ParameterizedTest
  @CsvSource({"TRANSIENT, outbox_write", "CDC, outbox_append"})
  void should_know_count_and_age_of_pending_rows_while_the_slot_is_missing(
      OutboxMode mode, String function) throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(work)) {
      install(server);
      assertThat(look(server, mode).waiting().value()).contains(WaitingRows.NONE);

      Sql.run(server, "SELECT pg_drop_replication_slot('outbox')");
      write(server, function, 7);
      Sql.run(server, "UPDATE outbox SET created_at = now() - interval '1 hour'");

      OutboxSample outbox = look(server, mode);
      assertThat(outbox.waiting().value().orElseThrow().count()).isEqualTo(7);
      assertThat(outbox.status().pending().rows()).isEqualTo(7);
      assertThat(outbox.pendingBytes()).isPositive();
      assertThat(outbox.kept()).isEmpty();
      assertThat(Unpublished.oldest(outbox, null).orElseThrow())
          .isBetween(Duration.ofMinutes(60), Duration.ofMinutes(61));
    }
  }

  private static void install(PostgresServer server) throws Exception {
    try (Connection admin = server.connect()) {
      SchemaScripts.OUTBOX.apply(admin);
      SchemaScripts.ADMIN.apply(admin);
    }
    Sql.run(server, "CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE outbox_monitor");
  }

  private static void write(PostgresServer server, String function, int events) throws Exception {
    for (int event = 0; event < events; event++) {
      Sql.run(
          server,
          "SELECT %s(ARRAY[NULL]::uuid[], '{Order}', '{o-1}', '{OrderPlaced}', '{{}}', '{{}}')"
              .formatted(function)
              .replace("'{{}}'", "ARRAY['{}']"));
    }
  }

  @Test
  void should_neither_count_on_without_end_nor_wait_for_a_lock() throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(work)) {
      install(server);
      Sql.run(server, KEEP.formatted(12_000));
      assertThat(look(server, OutboxMode.TRANSIENT).waiting().value().orElseThrow().count())
          .isEqualTo(WaitingRows.LIMIT);

      try (Connection locking = server.connect()) {
        locking.setAutoCommit(false);
        Sql.run(locking, "LOCK TABLE outbox IN ACCESS EXCLUSIVE MODE");
        OutboxSample locked = look(server, OutboxMode.TRANSIENT);
        assertThat(locked.waiting().whyUnknown()).contains(Reason.TIMED_OUT);
      }
    }
  }

  @Test
  void should_read_a_bounded_number_of_rows_when_the_statistics_are_missing_stale_or_fresh()
      throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().setting("autovacuum", "off").start(work)) {
      String insert =
          "INSERT INTO outbox (published_at) SELECT %s FROM generate_series(1, 50000) AS n";
      Sql.run(server, Sql.OUTBOX, insert.formatted("NULL"));
      assertBounded(server, "missing");
      Sql.run(
          server,
          "TRUNCATE outbox",
          insert.formatted("CASE WHEN n % 50 > 0 THEN now() END"),
          "ANALYZE outbox",
          insert.formatted("NULL"));
      assertBounded(server, "stale");
      Sql.run(server, "ANALYZE outbox");
      assertBounded(server, "fresh");
    }
  }

  private static void assertBounded(PostgresServer server, String statistics) throws Exception {
    OutboxTable table =
        new OutboxTable(new OutboxWatch("public", "outbox", OutboxMode.POLLING, null, null));
    for (String order : List.of("ASC", "DESC")) {
      try (Connection connection = server.connect()) {
        connection.setAutoCommit(false);
        assertThat(
                Sql.ask(
                    connection,
                    table.waitingQuery(order).replace(">= ?", ">= 0").replace("?", "3600")))
            .isEqualTo("10001");
        assertThat(
                Sql.ask(
                    connection,
                    "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'outbox'"))
            .as("rows read with %s statistics", statistics)
            .isEqualTo("10001");
      }
    }
  }

  @Test
  void should_read_a_bounded_number_of_dead_letters() throws Exception {
    try (WorkFolder work = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(work)) {
      Sql.run(
          server,
          "CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_read_all_data",
          "CREATE TABLE inbox_parked AS SELECT 'shipping' AS consumer, record_offset, 'failed' AS reason, now() AS parked_at FROM generate_series(1, 150000) AS record_offset",
          "ALTER TABLE inbox_parked ADD PRIMARY KEY (consumer, record_offset)");

      look(server, OutboxMode.TRANSIENT);

      String read = "SELECT idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'inbox_parked'";
      Wait.require(
          "the poll's statistics",
          Duration.ofSeconds(30),
          () -> !Sql.ask(server, read).equals("0"));
      // Beyond the limit, it reads one row to see that there are more, and one to find the
      // consumer.
      assertThat(Long.parseLong(Sql.ask(server, read))).isBetween(100_001L, 100_002L);
    }
  }

  private static OutboxSample look(PostgresServer server, OutboxMode mode) {
    OutboxWatch outbox = new OutboxWatch("public", "outbox", mode, "outbox", null);
    ServerAccess access = new ServerAccess(server.jdbcUrl(), "watcher", () -> "watcher");
    try (ServerPoller poller = new ServerPoller(access, List.of(outbox), InstantSource.system())) {
      return poller
          .poll((confirmed, head, now) -> Optional.empty())
          .value()
          .orElseThrow()
          .outboxes()
          .get(0);
    }
  }
}
