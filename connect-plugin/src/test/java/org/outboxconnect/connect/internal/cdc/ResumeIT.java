package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.io.StringReader;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.PGConnection;

/** Where delivery resumes. The fault model restores and promotes real servers. */
@Tag("ci")
class ResumeIT {

  private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "4, false", "6, false", "5, true"})
  void should_resume_right_after_the_offset_of_an_earlier_reader(int delivered, boolean isDebeziums)
      throws Exception {
    database.write("outbox_write", 1, 3);
    try (Connection connection = database.connect()) {
      connection
          .unwrap(PGConnection.class)
          .getCopyAPI()
          .copyIn( // these rows share one LSN
              "COPY outbox (id, aggregate_type, aggregate_id, event_type, payload) FROM STDIN (FORMAT csv)",
              new StringReader(
                  range(4, 7).stream()
                      .map("%1$032d,order,a,Placed,%1$d\n"::formatted)
                      .collect(Collectors.joining())));
    }
    Map<String, Object> offset = earlierOffset(7, delivered);
    if (isDebeziums) {
      offset.keySet().removeIf(key -> key.startsWith("outbox_"));
    }

    // An offset of Debezium's own connector does not say which tables it has read.
    List<Integer> expected = range(isDebeziums ? 1 : delivered + 1, 7);

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce(), offset)) {
      assertThat(task.await(expected.size())).isEqualTo(expected);
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @Test
  void should_send_the_pending_rows_and_report_a_gap_when_the_offset_is_from_another_history()
      throws Exception {
    Map<String, Object> offset = offsetOfAnotherHistory();

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings(), offset)) {
      assertThat(task.await(4)).isEqualTo(range(1, 4));
      assertThat(database.status("possible_gap")).contains("restore");
      task.pollUntil(() -> task.count("possible-gaps-total") > 0); // by the heartbeat's thread
      assertThat(task.count("possible-gaps-total")).isOne();
    }
  }

  @Test
  void should_fail_under_exactly_once_until_an_offset_from_another_history_is_deleted()
      throws Exception {
    Map<String, Object> offset = offsetOfAnotherHistory();

    assertThatThrownBy(() -> new DrivenCdcTask(exactlyOnce(), offset))
        .hasMessageContainingAll("restore", "delete its offsets");
    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce())) {
      assertThat(task.await(4)).isEqualTo(range(1, 4));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SAVEPOINT s; SELECT outbox_write(%s); RELEASE s; SELECT outbox_write(%s)",
        "SELECT outbox_write(%s); SAVEPOINT s; SELECT outbox_append(%s); RELEASE s"
      })
  void should_keep_the_order_of_a_transaction_across_savepoints_and_a_restart(String pair)
      throws Exception {
    writePairs(pair);
    DrivenCdcTask killed = new DrivenCdcTask(exactlyOnce());
    killed.killAfter(51, database);
    assertThat(killed.payloads).isEqualTo(range(1, 51));

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce(), killed.storedOffset)) {
      assertThat(task.await(49)).isEqualTo(range(52, 100));
    }
  }

  @Test
  void should_resume_with_duplicates_when_finding_an_earlier_offset_exceeds_temp_file_limit()
      throws Exception {
    String alter = "ALTER DATABASE " + database.settings().get("database.dbname");
    database.run(alter + " SET temp_file_limit = 1024", alter + " SET work_mem = 1024");
    database.write("outbox_write", 1, 2);
    database.run( // twice what memory and the temporary file hold
        "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(n), headers => jsonb_build_object('h', repeat('x', 4000))) FROM generate_series(3, 1000) AS n");
    Map<String, Object> offset = earlierOffset(1_000, 100);

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce(), offset)) {
      assertThat(task.await(1_000)).isEqualTo(range(1, 1_000));
      assertThat(Files.readString(database.server().logFile())).contains("temp_file_limit");
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox", "second"})
  void should_ignore_the_offset_of_another_slot(String slot) throws Exception {
    database.write("outbox_write", 1, 2);
    database.write("outbox_write", 3, 4);
    Map<String, Object> offset = earlierOffset(4, 4);
    offset.put("outbox_source", "another/outbox");

    try (DrivenCdcTask task =
        new DrivenCdcTask(database.parking("slot.name", slot), offset, true)) {
      assertThat(task.await(4)).isEqualTo(range(1, 4));
    }
  }

  @Test
  void should_deliver_what_a_slot_that_was_recreated_by_hand_has_missed() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.dropSlots();
      database.write("outbox_append", 1, 1);
      database.write("outbox_write", 2, 2);
      database.run("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      database.write("outbox_write", 3, 3);

      assertThat(task.await(3)).containsExactly(1, 2, 3);
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  /**
   * The direct reader of 0.9.0 stored these keys, did not see a transaction that has only a
   * message, and allowed batches that exceed Debezium's queue.
   */
  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  void should_continue_a_connector_that_had_the_direct_reader(String fastPath) throws Exception {
    database.write("outbox_write", 1, 1);
    database.run("SELECT pg_logical_emit_message(true, 'other', 'x')");
    database.write("outbox_write", 2, 4);
    Map<String, Object> offset = earlierOffset(4, 2);
    List<String> keys =
        List.of(
            "lsn",
            "lsn_proc",
            "lsn_commit",
            "lsn_events_processed",
            "messageType",
            "ts_usec",
            "txId",
            "outbox_source",
            "outbox_session",
            "outbox_row");
    offset.keySet().retainAll(keys);
    assertThat(offset).containsOnlyKeys(keys);
    Map<String, String> settings = exactlyOnce();
    settings.putAll(
        Map.of("reader", "direct", "max.batch.size", "20000", "fast.path.enabled", fastPath));

    try (DrivenCdcTask task = new DrivenCdcTask(settings, offset)) {
      assertThat(task.await(2)).containsExactly(3, 4);
      assertThat(task.count("sessions-opened-total")).isOne();
      database.requireLiveStream(task);
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @Test
  void should_find_an_offset_that_follows_another_application_s_message() throws Exception {
    database.write("outbox_write", 1, 1);
    database.run("SELECT pg_logical_emit_message(true, 'other', 'x')");
    database.write("outbox_write", 2, 3);
    Map<String, Object> offset = earlierOffset(3, 2);

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnce(), offset)) {
      assertThat(task.await(1)).containsExactly(3);
    }
  }

  /** Writes the payloads 1 to 100, two in each transaction. */
  private void writePairs(String statements) throws SQLException {
    String event = "'order', 'a', 'Placed', '%d'";
    for (int n = 1; n < 100; n += 2) {
      String pair = statements.formatted(event.formatted(n), event.formatted(n + 1));
      database.run("BEGIN; " + pair + "; COMMIT");
    }
  }

  private Map<String, String> exactlyOnce() {
    return database.settings("exactly.once.support", "required");
  }

  /**
   * A restore brings back the pending rows, and takes back the record of the task that sent them.
   */
  private Map<String, Object> offsetOfAnotherHistory() throws Exception {
    database.write("outbox_append", 1, 4);
    DrivenCdcTask task = new DrivenCdcTask(database.settings());
    try (task) {
      task.await(4);
    }
    database.runWithoutTriggers("UPDATE outbox SET published_at = NULL; DELETE FROM outbox_runs");
    return task.storedOffset;
  }

  /**
   * What an earlier release has stored if it crashed before it could confirm or settle anything.
   * The connector of a second slot still makes offsets of that form.
   */
  private Map<String, Object> earlierOffset(int written, int delivered) throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("slot.name", "second"))) {
      task.confirms = false;
      task.await(written);
      Map<String, Object> offset = new HashMap<>(task.events.get(delivered - 1).sourceOffset());
      offset.put("outbox_source", "outbox/outbox");
      return offset;
    } finally {
      Wait.require(
          "the slot to be released",
          DrivenCdcTask.TIMEOUT,
          () -> !database.has("SELECT 1 FROM pg_replication_slots WHERE active"));
    }
  }
}
