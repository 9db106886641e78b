package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.kafka.connect.data.Struct;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

/** The connector reads from the table what the slot cannot supply, and nothing else. */
@Tag("ci")
class PendingRowsIT {

  private static final String APPEND = "SELECT outbox_append('order', 'a', 'Placed', '%d')";

  private static final String WRITE = "SELECT outbox_write('order', 'a', 'Placed', '%d')";

  private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_keep_the_order_of_commits_while_the_slot_is_healthy() throws Exception {
    try (DrivenCdcTask task = startTask();
        Connection slow = database.connect()) {
      task.await(0);
      slow.setAutoCommit(false);
      CdcDatabase.run(slow, "SAVEPOINT nested", WRITE.formatted(2), "RELEASE nested");
      database.run(APPEND.formatted(1));
      slow.commit();

      assertThat(task.await(2)).containsExactly(1, 2);
      requireNothingMissed(task);
    }
  }

  @Test
  void should_miss_no_row_whose_commit_waits_for_a_synchronous_standby() throws Exception {
    database.run("ALTER ROLE ALL SET synchronous_commit = local", "SET synchronous_commit = local");
    database.server().set("synchronous_standby_names", "absent");
    try (DrivenCdcTask task = startTask();
        Connection waiting = database.connect()) {
      task.await(0);
      FutureTask<Void> commit =
          new FutureTask<>(() -> {
            CdcDatabase.run(waiting, "SET synchronous_commit = on", WRITE.formatted(1));
            return null;
          });
      new Thread(commit).start();
      task.pollUntil(() -> database.has("SELECT 1 FROM outbox_unsettled"));
      assertThat(database.has("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
          .isTrue();
      database.run(APPEND.formatted(2));
      task.await(2);

      database.server().set("synchronous_standby_names", "");
      commit.get();

      requireNothingMissed(task);
      assertThat(task.payloads).containsExactly(1, 2);
    } finally {
      database.server().set("synchronous_standby_names", "");
      database.run("ALTER ROLE ALL RESET synchronous_commit");
    }
  }

  @Test
  void should_send_a_row_that_the_slot_has_missed_before_its_successor() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      task.await(0);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      turnFirstRowInto(2);
      database.run(WRITE.formatted(3));

      assertThat(task.await(3)).containsExactly(1, 2, 3);
      assertThat(task.count("sessions-opened-total")).isGreaterThan(1);
    }
  }

  @Test
  void should_find_a_missed_row_without_a_successor() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      task.await(0);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      turnFirstRowInto(2);

      assertThat(task.await(2)).containsExactly(1, 2);
    }
  }

  @Test
  void should_deliver_in_order_and_report_it_while_the_publication_is_broken() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      task.await(0);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      database.run("ALTER PUBLICATION outbox DROP TABLE outbox", WRITE.formatted(2));
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.status("problem_code")).isEqualTo("publication_incomplete");

      database.run(APPEND.formatted(3));
      database.install();
      database.run(WRITE.formatted(4));

      task.pollUntil(
          () -> database.has("SELECT 1 FROM outbox_baselines WHERE baseline IS NOT NULL"));
      assertThat(task.await(4).stream().distinct()).isEqualTo(range(1, 4));
    }
  }

  @Test
  void should_replay_a_row_that_the_table_has_supplied() throws Exception {
    database.dropSlots();
    database.run("SELECT outbox_set_relay('cdc')", APPEND.formatted(1));
    try (DrivenCdcTask task = startTask()) {
      task.pollUntil(() -> database.has("SELECT 1 FROM outbox_baselines WHERE baseline = 1"));
      task.await(1);

      database.run("UPDATE outbox SET published_at = NULL");

      assertThat(task.await(2)).containsExactly(1, 1);
      task.pollUntil(() -> database.pending().isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"position, transient", "headers, transient", "headers, position"})
  void should_send_each_event_once_and_whole_when_the_publication_lacks_a_column(String columns)
      throws Exception {
    try (DrivenCdcTask task = startTask()) {
      task.await(0);
      database.run(
          "ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id, event_type, payload, %s), outbox_heartbeat"
              .formatted(columns),
          WRITE.formatted(1),
          APPEND.formatted(2));
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.status("problem_code")).isEqualTo("publication_incomplete");

      database.run(WRITE.formatted(3));
      database.run("ALTER PUBLICATION outbox SET TABLE outbox, outbox_heartbeat");
      database.run(WRITE.formatted(4));
      database.awaitStreaming(task);

      assertThat(task.payloads).isEqualTo(range(1, 4));
      assertThat(task.events)
          .allMatch(event -> ((Struct) event.value()).getStruct("after").get("headers") != null);
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  @Test
  void should_let_only_one_task_read_the_table() throws Exception {
    CdcConfig config = new CdcConfig(database.settings());
    try (CdcStore first = new PostgresCdcStore(config, null);
        CdcStore second = new PostgresCdcStore(config, null)) {
      first.register();
      second.register();
      assertThat(first.pendingRows().baselines(true)).hasSize(1);

      assertThatThrownBy(() -> second.pendingRows().baselines(false))
          .hasMessageContaining("Another task reads");
    }
  }

  @Test
  void should_keep_install_and_other_tasks_from_the_baselines_of_a_reader() throws Exception {
    database.run("DELETE FROM outbox_baselines");
    CdcConfig config = new CdcConfig(database.settings());
    try (CdcStore first = new PostgresCdcStore(config, null);
        CdcStore second = new PostgresCdcStore(config, null)) {
      first.pendingRows().becomeReader();

      database.install();

      assertThat(database.texts("SELECT baseline FROM outbox_baselines")).isEmpty();
      assertThatThrownBy(() -> second.pendingRows().becomeReader())
          .hasMessageContaining("Another task reads")
          .matches(Failures::isTransient);
    }
  }

  /** Makes a pending row with a new position appear, although the slot has no insert for it. */
  private void turnFirstRowInto(int payload) throws SQLException {
    database.runWithoutTriggers(
        "UPDATE outbox SET id = gen_random_uuid(), position = DEFAULT, payload = '%d', published_at = NULL"
            .formatted(payload));
  }

  private DrivenCdcTask startTask() throws SQLException {
    Map<String, String> settings = database.settings("retriable.restart.connector.wait.ms", "100");
    return new DrivenCdcTask(settings);
  }

  /** A missed row would end the session. Each heartbeat is preceded by a sweep. */
  private void requireNothingMissed(DrivenCdcTask task) throws Exception {
    task.pollUntil(() -> database.pending().equals(List.of()));
    int heartbeats = task.heartbeats;
    task.pollUntil(() -> task.heartbeats >= heartbeats + 3);
    assertThat(task.count("sessions-opened-total")).isOne();
  }
}
