package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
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

/** The table decides what the connector sends, whatever the slot has. */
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
      database.awaitStreaming(task);
      slow.setAutoCommit(false);
      CdcDatabase.run(slow, "SAVEPOINT nested", WRITE.formatted(2), "RELEASE nested");
      database.run(APPEND.formatted(1));
      slow.commit();

      assertThat(task.await(2)).containsExactly(1, 2);
    }
  }

  @Test
  void should_send_a_row_that_the_slot_has_missed_before_its_successor() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      database.awaitStreaming(task);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      turnFirstRowInto(2);
      database.run(WRITE.formatted(3));

      assertThat(task.await(3)).containsExactly(1, 2, 3);
    }
  }

  @Test
  void should_find_a_missed_row_without_a_successor() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      database.awaitStreaming(task);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      turnFirstRowInto(2);

      assertThat(task.await(2)).containsExactly(1, 2);
    }
  }

  @Test
  void should_deliver_in_order_and_report_it_while_the_publication_is_broken() throws Exception {
    try (DrivenCdcTask task = startTask()) {
      database.awaitStreaming(task);
      database.run(APPEND.formatted(1));
      task.pollUntil(() -> database.pending().isEmpty());

      database.run("ALTER PUBLICATION outbox DROP TABLE outbox", WRITE.formatted(2));
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.status("problem_code")).isEqualTo("publication_incomplete");

      database.run(APPEND.formatted(3));
      database.install();
      database.run(WRITE.formatted(4));

      database.awaitStreaming(task);
      assertThat(task.await(4)).isEqualTo(range(1, 4));
    }
  }

  @Test
  void should_replay_a_row_that_the_table_has_supplied() throws Exception {
    database.dropSlots();
    database.run("SELECT outbox_set_relay('cdc')", APPEND.formatted(1));
    try (DrivenCdcTask task = startTask()) {
      database.awaitStreaming(task);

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
      database.awaitStreaming(task);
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
      first.pendingRows().becomeReader();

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
}
