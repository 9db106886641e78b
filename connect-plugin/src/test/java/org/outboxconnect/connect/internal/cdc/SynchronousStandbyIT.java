package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** Neither connector sends a commit that a failover could undo, or confirms one as a standby. */
@Tag("extended")
class SynchronousStandbyIT {

  private static final int WRITERS = 10;
  private static final String INSERT =
      "INSERT INTO %s.outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'order', 'a%2$d', 'Placed', '%2$d')";
  private static final String WAITING =
      "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

  private final ExecutorService writers = Executors.newCachedThreadPool();
  private CdcDatabase database;

  @BeforeEach
  void create() throws Exception {
    database = new CdcDatabase();
    database.installOneTable();
    database.run("SET synchronous_commit = local");
  }

  @AfterEach
  void drop() throws SQLException {
    setStandbys("");
    writers.close();
    database.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"public", "small"})
  void should_send_no_commit_that_a_named_standby_lacks(String schema) throws Exception {
    setStandbys("absent");
    try (DrivenCdcTask task =
        new DrivenCdcTask(schema.equals("small") ? database.oneTable() : database.settings())) {
      database.awaitStreaming(task);
      startCommits(schema);
      String isStreamed =
          "SELECT 1 FROM pg_stat_replication WHERE sent_lsn >= '%s'"
              .formatted(database.texts("SELECT pg_current_wal_flush_lsn()").getFirst());
      task.pollUntil(() -> database.has(isStreamed));

      assertCommitsKeepWaiting(task);

      setStandbys("");
      assertThat(task.await(WRITERS)).containsExactlyInAnyOrderElementsOf(range(1, WRITERS));
    }
  }

  @Test
  void should_keep_the_stream_closed_while_the_setting_matches_it() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      setStandbys("*");
      task.pollUntil(() -> !database.has("SELECT 1 FROM pg_stat_replication"));
      assertThat(database.status("problem_code")).isEqualTo("slot_stalled");
      assertThat(database.status("problem")).contains("synchronous_standby_names");
      startCommits("public");

      assertCommitsKeepWaiting(task);

      database.run(INSERT.formatted("public", 0));
      assertThat(task.await(1)).as("a commit that asks for no standby").containsExactly(0);
      setStandbys("");
      assertThat(task.await(WRITERS + 1)).containsExactlyInAnyOrderElementsOf(range(0, WRITERS));
      database.requireLiveStream(task);
    }
  }

  @Test
  void should_refuse_a_setting_that_matches_the_one_table_connector() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable())) {
      database.awaitStreaming(task);
      setStandbys("*");

      assertThat(CdcValidationIT.errors(database.oneTable()).get("slot.name"))
          .contains("synchronous_standby_names", "list only the standbys");
      assertThatThrownBy(() -> task.pollUntil(() -> false))
          .hasMessageContaining("synchronous_standby_names");
      startCommits("small");
      assertThat(database.texts("SELECT pid FROM pg_stat_replication")).isEmpty();
    }
    setStandbys("");

    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable())) {
      assertThat(task.await(WRITERS)).containsExactlyInAnyOrderElementsOf(range(1, WRITERS));
    }
  }

  private void setStandbys(String names) throws SQLException {
    database.server().set("synchronous_standby_names", names);
  }

  /** Returns when each commit is in the WAL, and waits for a standby. */
  private void startCommits(String schema) {
    for (int payload : range(1, WRITERS)) {
      var _ =
          writers.submit(() -> {
            try (Connection connection = database.connect()) {
              CdcDatabase.run(
                  connection, "SET synchronous_commit = on", INSERT.formatted(schema, payload));
            }
            return null;
          });
    }
    Wait.require(
        "the commits to wait",
        DrivenCdcTask.TIMEOUT,
        () -> database.texts(WAITING).size() == WRITERS);
  }

  /** Polls for ten heartbeat intervals. The one-table connector sends no heartbeat meanwhile. */
  private void assertCommitsKeepWaiting(DrivenCdcTask task) throws Exception {
    Instant end = Instant.now().plusSeconds(2);
    task.pollUntil(() -> Instant.now().isAfter(end));
    assertThat(database.texts(WAITING)).hasSize(WRITERS);
    assertThat(task.payloads).isEmpty();
  }
}
