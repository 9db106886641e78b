package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The server keeps a slot from delivering, while a writer runs and no operator acts. */
@Tag("extended")
class ServerObstaclesIT {

  private static final String OLD_WAL_FILES =
      """
      SELECT current_setting('data_directory') || '/pg_wal/' || name FROM pg_ls_waldir()
      WHERE name < (pg_control_checkpoint()).redo_wal_file\
      """;

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "required")
  void should_replace_a_slot_whose_wal_files_were_deleted(String exactlyOnce) throws Exception {
    Map<String, String> settings = database.defaults("exactly.once.support", exactlyOnce);
    try (SteadyWriter writer = new SteadyWriter(database)) {
      DrivenCdcTask first = new DrivenCdcTask(settings);
      try (first) {
        writer.awaitNext(first);
      }
      database.run("SELECT pg_switch_wal()", "CHECKPOINT");
      List<String> files = database.texts(OLD_WAL_FILES);
      assertThat(files).isNotEmpty();
      for (String file : files) {
        Files.delete(Path.of(file));
      }

      try (DrivenCdcTask task = new DrivenCdcTask(settings, first.storedOffset)) {
        writer.pollUntil(task, () -> "slot_undecodable".equals(database.status("problem_code")));
        assertThat(database.status("problem")).contains("a file of its WAL is missing");
        writer.assertStreamingResumes(database, task, first.payloads.size() + 1);
      }
    }
  }

  @Test
  void should_deliver_while_the_stream_is_busy_with_a_huge_transaction_of_another_table()
      throws Exception {
    database.run("CREATE TABLE other (n bigint)", "ALTER PUBLICATION outbox ADD TABLE other");
    FutureTask<Void> huge =
        new FutureTask<>(() -> {
          try (Connection connection = database.connect()) {
            CdcDatabase.run(connection, "INSERT INTO other SELECT generate_series(1, 1500000)");
          }
          return null;
        });
    try (DrivenCdcTask task = new DrivenCdcTask(database.defaults());
        SteadyWriter writer = new SteadyWriter(database)) {
      writer.pollUntil(task, () -> task.events.stream().anyMatch(DrivenCdcTask::isStreamed));
      new Thread(huge).start();
      writer.pollUntil(task, huge::isDone);
      huge.get();
      writer.awaitNext(task);
      assertThat(DrivenCdcTask.isStreamed(task.events.getLast()))
          .as("the stream has passed the transaction")
          .isFalse();

      writer.assertStreamingResumes(database, task, 1);
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @Test
  void should_let_no_event_pass_a_listed_standby_that_is_down_when_the_slot_is_dropped()
      throws Exception {
    try (PostgresServer standby = database.server().startStandby();
        WorkerLog log = new WorkerLog();
        DrivenCdcTask task = new DrivenCdcTask(database.defaults());
        SteadyWriter writer = new SteadyWriter(database)) {
      database.server().holdFailoverSlotsFor(standby);
      writer.awaitNext(task);
      standby.stop();
      int mayHaveReachedStandby = writer.written() + 1;
      database.dropSlots("slot_type = 'logical'");

      task.pollUntil(() -> log.text().contains("wait until the standby of slot"));
      assertThat(database.status("problem_code")).isEqualTo("slot_missing");
      assertThat(database.status("problem")).contains("waits for the standby");
      assertThat(writer.written()).isGreaterThan(mayHaveReachedStandby + 20);
      assertThat(task.payloads).allMatch(payload -> payload <= mayHaveReachedStandby);

      standby.start();
      writer.excuseWaits();
      writer.assertStreamingResumes(database, task, 1);
    } finally {
      database.server().set("synchronized_standby_slots", "");
    }
  }
}
