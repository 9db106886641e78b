package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Restores more than the server's WAL limit beside the slot of another tool. */
@Tag("extended")
class BatchedRestoreIT {

  private static final int EVENTS = 50_000;
  private static final String OTHER = "FROM pg_replication_slots WHERE slot_name = 'other'";
  private static final String WAITING = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'";

  private final WorkFolder folder = WorkFolder.create();
  private final PostgresServer server =
      PostgresServer.builder().setting("max_slot_wal_keep_size", "32MB").start(folder);
  private Connection admin;

  @BeforeEach
  void loseSlotWithCopies() throws SQLException {
    admin = server.connect();
    SchemaScripts.OUTBOX.apply(admin);
    SchemaScripts.ADMIN.apply(admin);
    CdcRelay.copyEverything(admin);
    Sql.run(
        admin,
        Backlog.write("outbox_write", EVENTS)
            .replace("NULL::text", "json_build_object('padding', repeat('x', 1000))::text"),
        "UPDATE outbox_copying SET enabled_at = now()", // so that there is a gap
        "SELECT pg_drop_replication_slot('outbox')",
        "SELECT pg_create_logical_replication_slot('other', 'pgoutput')");
    assertThat(text("SELECT count(*) FROM outbox_copies")).isEqualTo(String.valueOf(EVENTS));
  }

  @AfterEach
  void stop() throws SQLException {
    admin.close();
    server.close();
    folder.close();
  }

  @Test
  void should_wait_for_a_slow_reader_and_resume_after_an_interruption() throws Exception {
    String start = text("SELECT pg_current_wal_lsn()");
    FutureTask<String> interrupted = createSlot("5 min");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !Sql.texts(admin, "SELECT pg_terminate_backend(pid) " + WAITING).isEmpty());
    assertThatThrownBy(interrupted::get).hasCauseInstanceOf(SQLException.class);
    assertThat(
            text(
                "SELECT problem_code, possible_gap IS NOT NULL, fallback_rows > 0, EXISTS (TABLE outbox_copies) FROM outbox_status"))
        .isEqualTo("slot_missing|t|t|t");
    String remaining = text("SELECT count(*) FROM outbox_copies");
    try (Connection writer = server.connect()) {
      Sql.run(writer, "SELECT outbox_write('order', '1', 'Placed', '%d')".formatted(EVENTS + 1));
    }

    FutureTask<String> resumed = createSlot("5 min");
    await()
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofMillis(300))
        .until(
            () -> { // a reader that catches up only while the restore waits
              Sql.run(
                  admin,
                  "CHECKPOINT",
                  "SELECT pg_replication_slot_advance('other', pg_current_wal_lsn()) " + WAITING);
              return resumed.isDone();
            });

    assertThat(resumed.get())
        .contains("Waiting up to", "Restored " + remaining + " safety copies as");
    assertThat(
            text(
                "SELECT wal_status <> 'lost', pg_current_wal_lsn() - '%s' > 64e6 %s"
                    .formatted(start, OTHER)))
        .isEqualTo("t|t");
    assertThat(CdcRelay.publishFallbackRows(admin))
        .isEqualTo(Sql.texts(admin, "SELECT generate_series(1, ?)", EVENTS + 1));
  }

  @Test
  void should_wait_only_once_for_a_slot_without_a_reader() throws Exception {
    assertThat(createSlot("1 s").get())
        .containsOnlyOnce("Slot \"other\" has released too little")
        .contains("Restored " + EVENTS, "slot \"other\" is beyond");
  }

  @Test
  void should_leave_a_slot_that_moves_too_slowly_half_of_its_remaining_headroom() throws Exception {
    String expired = "'{\"until\": \"-infinity\", \"slots\": {\"other\": \"0/1\"}}'";

    assertThat(
            text(
                "SELECT waiting, round((reserves ->> 'other')::numeric / (SELECT safe_wal_size %s), 1) FROM outbox_await_headroom('{\"other\": 1000000000}', %s)"
                    .formatted(OTHER, expired)))
        .isEqualTo("null|0.5");
  }

  /** Returns the notices. */
  private FutureTask<String> createSlot(String timeout) {
    FutureTask<String> task =
        new FutureTask<>(
            () -> {
              try (Connection connection = server.connect();
                  Statement statement = connection.createStatement()) {
                statement.execute("SET outbox.recovery_timeout = '" + timeout + "'");
                statement.execute(SchemaScripts.ADMIN.scripts().get(2).text());
                StringBuilder notices = new StringBuilder();
                statement.getWarnings().forEach(notice -> notices.append(notice.getMessage()));
                return notices.toString();
              }
            });
    new Thread(task).start();
    return task;
  }

  private String text(String query) throws SQLException {
    return Sql.texts(admin, query).get(0);
  }
}
