package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** The task of the one-table setup, with a role that has only LOGIN and REPLICATION. */
@Tag("extended")
class OneTableTaskIT {

  private static final String INSERT =
      "INSERT INTO small.outbox SELECT gen_random_uuid(), 'order', 'a', 'Placed', to_jsonb(n) FROM generate_series(%d, %d) AS n";
  private static final String SLOT = "FROM pg_replication_slots WHERE slot_name = 'small'";

  private CdcDatabase database;

  @AfterEach
  void drop() throws SQLException {

    database.close();
  }

  @ParameterizedTest
  @CsvSource({"19, true", "14, true", "19, false"})
  void should_advance_an_idle_slot_without_a_message_or_a_gap(int major, String fastPath)
      throws Exception {
    install(new CdcDatabase(major));
    database.run(
        "CREATE PUBLICATION neighbour",
        "SELECT pg_create_logical_replication_slot('neighbour', 'pgoutput')");
    Map<String, String> settings = database.oneTable("fast.path.enabled", fastPath);
    Map<String, Object> offset = null;

    for (int event = 1; event <= 2; event++) {
      try (DrivenCdcTask task = new DrivenCdcTask(settings, offset)) {
        passOtherWal(task);
        database.run(INSERT.formatted(event, event));
        assertThat(task.await(1)).containsExactly(event);
        passOtherWal(task);
        assertThat(task.count("possible-gaps-total")).isZero();
        offset = task.storedOffset;
      }
    }

    assertThat(
            database.texts(
                """
                SELECT lsn FROM pg_logical_slot_peek_binary_changes('neighbour', NULL, NULL,
                  'proto_version', '1', 'publication_names', 'neighbour', 'messages', 'true')
                WHERE get_byte(data, 0) = ascii('M')\
                """))
        .as("the messages that another connector gets")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  void should_advance_past_a_large_message_without_receiving_it(String fastPath) throws Exception {
    install(new CdcDatabase());

    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable("fast.path.enabled", fastPath))) {
      database.run(FastPathIT.LARGE_MESSAGE);
      passOtherWal(task);
      database.run(INSERT.formatted(1, 1));

      assertThat(task.await(1)).containsExactly(1);
      assertThat(task.count("possible-gaps-total")).isZero();
      FastPathIT.assertNoLargeMessageWasRead();
    }
  }

  @Test
  void should_report_no_gap_after_the_first_event_that_follows_an_idle_time() throws Exception {
    install(new CdcDatabase());
    Map<String, Object> offset;
    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable());
        Connection open = database.connect()) {
      open.setAutoCommit(false);
      CdcDatabase.run(open, INSERT.formatted(1, 1));
      passOtherWal(task);
      open.commit();
      task.pollUntil(() -> !task.payloads.isEmpty());
      offset = new HashMap<>(task.events.get(0).sourceOffset());
    }
    database.run(INSERT.formatted(2, 2));

    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable(), offset)) {
      assertThat(task.await(1)).containsExactly(2);
      assertThat(task.count("possible-gaps-total")).isZero();
    }
  }

  @Test
  void should_lose_nothing_and_report_no_gap_after_crashes_before_a_confirmation()
      throws Exception {
    install(new CdcDatabase());
    database.run(INSERT.formatted(1, 2));
    Map<String, Object> offset = null;

    for (int crash = 0; crash < 3; crash++) {
      try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable(), offset)) {
        task.confirms = false;
        assertThat(task.await(2)).isEqualTo(range(1, 2));
        assertThat(task.count("possible-gaps-total")).isZero();
        offset = task.storedOffset;
      }
    }
  }

  /** With this setting, Debezium's poll would return nothing although changes are queued. */
  @Test
  void should_confirm_no_queued_event_when_a_dispatch_interval_is_set() throws Exception {
    install(new CdcDatabase());

    try (DrivenCdcTask task =
        new DrivenCdcTask(database.oneTable("poll.dispatch.interval.ms", "600000"))) {
      passOtherWal(task);
      database.run(INSERT.formatted(1, 2));
      passOtherWal(task);

      assertThat(task.payloads).as("the events before the confirmed LSN").isEqualTo(range(1, 2));
    }
  }

  @Test
  void should_end_the_gap_of_a_replaced_slot_with_the_repairs_note() throws Exception {
    install(new CdcDatabase());
    Map<String, Object> offset;
    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable())) {
      passOtherWal(task);
      offset = task.storedOffset;
    }
    Instant beforeLoss = Instant.now();
    database.run(INSERT.formatted(1, 1));
    database.dropSlots();
    database.runOneTableFile(OneTable.REPAIR);
    String comment =
        "SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = 'small'";

    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable(), offset)) {
      task.await(0);

      PossibleGap gap = PossibleGap.inOffset(task.storedOffset).orElseThrow();
      assertThat(gap.from()).isBetween(beforeLoss.minusSeconds(60), beforeLoss);
      assertThat(gap.until())
          .isBetween(beforeLoss, GapNotes.of(database.texts(comment).get(0)).replacedSlotAt());
    }
  }

  @Test
  void should_name_the_repair_when_the_slots_wal_is_missing() throws Exception {
    install(new CdcDatabase());
    database.run(INSERT.formatted(1, 1), "SELECT pg_switch_wal()", "CHECKPOINT");
    String oldestFile =
        "SELECT current_setting('data_directory') || '/pg_wal/' || pg_walfile_name(restart_lsn) ";
    Files.delete(Path.of(database.texts(oldestFile + SLOT).get(0)));

    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable())) {
      assertThatThrownBy(() -> task.await(1))
          .hasMessageContainingAll("cannot be read", OneTable.REPAIR);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true"})
  void should_answer_a_server_with_a_short_timeout_while_a_backlog_waits(
      boolean isOneTable, String fastPath) throws Exception {
    install(new CdcDatabase());
    Map<String, String> settings =
        isOneTable
            ? database.oneTable("fast.path.enabled", fastPath)
            : database.settings("fast.path.enabled", fastPath);
    database.run(
        "ALTER DATABASE %s SET wal_sender_timeout = '5s'"
            .formatted(settings.get("database.dbname")));

    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      database.awaitStreaming(task);
      String sender = "SELECT pid FROM pg_stat_replication";
      var before = database.texts(sender);
      if (isOneTable) {
        database.run(INSERT.formatted(1, 10_000));
      } else {
        database.write("outbox_write", 1, 10_000);
      }
      String later = database.texts("SELECT now() + '7s'").get(0);
      Wait.require(
          "the timeout to pass while nobody polls",
          DrivenCdcTask.TIMEOUT,
          () -> database.has("SELECT 1 WHERE now() > '%s'".formatted(later)));

      assertThat(database.texts(sender)).isEqualTo(before);
      assertThat(task.await(10_000)).isEqualTo(range(1, 10_000));
    }
  }

  @ParameterizedTest
  @CsvSource({"small", "outbox"})
  void should_refuse_a_two_phase_slot(String slot) throws Exception {
    install(new CdcDatabase());
    database.run(
        "SELECT pg_drop_replication_slot('%s')".formatted(slot),
        "SELECT pg_create_logical_replication_slot('%s', 'pgoutput', false, true)".formatted(slot));
    Map<String, String> settings = slot.equals("small") ? database.oneTable() : database.settings();

    assertThat(CdcValidationIT.errors(settings).get("slot.name")).contains("two_phase");
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      assertThatThrownBy(() -> task.await(0)).hasMessageContaining("two_phase");
    }
  }

  @ParameterizedTest
  @CsvSource({"17.4, true", "17.6, false"})
  @RequiredTool({"postgres-17.4", "postgres-17.6"})
  void should_refuse_a_minor_version_that_can_skip_rows(String version, boolean isRefused)
      throws Exception {
    install(new CdcDatabase(version));

    Map<String, String> errors = CdcValidationIT.errors(database.oneTable());

    if (isRefused) {
      assertThat(errors.get("database.hostname")).contains("17.4", "skip", "17.7");
    } else {
      assertThat(errors).isEmpty();
    }
  }

  @Test
  void should_fail_the_task_on_an_unexpected_exception() throws Exception {
    install(new CdcDatabase());
    try (DrivenCdcTask task = new DrivenCdcTask(database.oneTable())) {
      database.run(INSERT.formatted(1, 3));
      task.await(3);
      task.offsetFailure.set(new IllegalStateException("a defect"));

      assertThatThrownBy(() -> task.pollUntil(() -> task.count("sessions-opened-total") > 1))
          .hasMessage("Cannot relay the outbox")
          .hasRootCauseMessage("a defect");
      assertThat(task.payloads).isEqualTo(range(1, 3));
    }
  }

  private void install(CdcDatabase created) throws Exception {
    database = created;
    database.installOneTable();
  }

  /** Writes WAL without an event, and waits until the slot is confirmed beyond it. */
  private void passOtherWal(DrivenCdcTask task) throws Exception {
    database.run("CREATE TABLE other AS SELECT generate_series(1, 1000)", "DROP TABLE other");
    String end = database.texts("SELECT pg_current_wal_flush_lsn()").get(0);
    task.pollUntil(
        () -> database.has("SELECT 1 %s AND confirmed_flush_lsn >= '%s'".formatted(SLOT, end)));
  }
}
