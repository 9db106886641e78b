package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.testing.RequiredTool;

/** A slot that skips the rows of one outbox while its heartbeats arrive. */
@Tag("extended")
class ProbesIT {

  private static final String ADD_SECOND = "SET outbox.table_name = second";

  private CdcDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_report_skipped_rows_and_deliver_them_once_the_fault_is_gone() throws Exception {
    database = new CdcDatabase();
    database.run("SELECT outbox_create_partitioned('public', 'second', 1)");
    database.install(ADD_SECOND);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.write("second_append", 1, 1);
      task.pollUntil(() -> database.marksAll("second"));
      setPartitions("UNLOGGED");
      database.write("second_append", 2, 3);

      task.pollUntil(() -> "probe_lost".equals(statusAfterCleanup("problem_code")));
      assertThat(status("possible_gap")).contains("skipped a probe", "committed at");
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
      database.write("second_emit", 4, 4);
      assertThat(task.await(2)).as("a fallback row").containsExactly(1, 4);

      setPartitions("LOGGED");
      task.pollUntil(() -> "rows_missed".equals(statusAfterCleanup("problem_code")));
      database.run("SELECT outbox_resend(true, outbox => 'second')");
      task.pollUntil(() -> database.marksAll("second"));
      assertThat(task.payloads).containsExactly(1, 4, 2, 3);
      assertThat(status("problem")).isNull();
    }
  }

  @Test
  void should_deliver_no_probe_and_raise_no_alarm_after_rollbacks_on_shards() throws Exception {
    database = new CdcDatabase(18);
    database.run("SELECT outbox_create_partitioned('public', 'second', 1, 's', 's', 2)");
    database.install(ADD_SECOND);
    try (DrivenCdcTask first = shard(0);
        DrivenCdcTask second = shard(1)) {
      first.await(0);
      second.await(0);
      database.run("BEGIN; SELECT second_append('order', 'a', 'Placed', '0'); ROLLBACK");
      awaitProbe(first, "s_2_0");
      awaitProbe(second, "s_2_1");

      database.write("second_append", 1, 1);
      first.pollUntil(
          () -> {
            second.await(0);
            return database.marksAll("second");
          });

      List<Integer> payloads = new ArrayList<>(first.payloads);
      payloads.addAll(second.payloads);
      assertThat(payloads).containsExactly(1);
      assertThat(status("coalesce(problem, possible_gap)")).isNull();
      assertThat(database.texts("SELECT payload FROM second")).containsExactly("1");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE outbox ADD CHECK (aggregate_type = 'order')",
        """
        CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql
          AS $$ BEGIN ASSERT NEW.aggregate_type = 'order'; RETURN NULL; END $$;
        CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION reject()"""
      })
  void should_still_mark_rows_when_the_outbox_cannot_be_probed(String obstacle) throws Exception {
    database = new CdcDatabase();
    database.run(obstacle);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.write("outbox_append", 1, 2);

      task.pollUntil(() -> database.marksAll("outbox"));
      assertThat(task.payloads).containsExactly(1, 2);
      assertThat(task.count("sessions-opened-total")).isOne();
    }
  }

  @Test
  void should_mark_rows_when_a_relay_without_probes_takes_over() throws Exception {
    database = new CdcDatabase();
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.await(0);
    }
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("probes.enabled", "false"))) {
      task.await(0);
      database.write("outbox_append", 1, 2);

      task.pollUntil(() -> database.marksAll("outbox"));
      assertThat(database.texts("SELECT read_lsn FROM outbox_reads")).containsExactly("0/0");
    }
  }

  @Test
  @RequiredTool("postgres-17.4")
  void should_deliver_everything_when_an_outbox_is_added_beside_an_open_writer() throws Exception {
    database = new CdcDatabase("17.4");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings());
        Connection writer = openWriter(task)) {
      assertThatThrownBy(() -> database.install(ADD_SECOND, "SET outbox.recovery_timeout = 0"))
          .hasMessageContaining("is still open");
      FutureTask<?> install =
          new FutureTask<>(
              () -> {
                database.install(ADD_SECOND);
                return null;
              });
      new Thread(install).start();
      task.pollUntil(
          () ->
              database.has(
                  "SELECT 1 FROM pg_locks WHERE relation = 'second'::regclass AND NOT granted"));
      writer.commit();
      install.get();
      database.write("second_write", 1, 20);
      database.write("second_append", 21, 40);

      assertThat(task.await(41)).isEqualTo(range(0, 40));
      assertThat(status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  @Test
  @RequiredTool("postgres-17.4")
  void should_lose_no_retained_row_when_that_outbox_is_added_without_the_lock() throws Exception {
    database = new CdcDatabase("17.4");
    try (DrivenCdcTask task =
            new DrivenCdcTask(database.settings("heartbeat.interval.ms", "5000"));
        Connection writer = openWriter(task)) {
      database.run("ALTER PUBLICATION outbox ADD TABLE second");
      database.install(ADD_SECOND);
      writer.commit();
      database.write("second_append", 1, 40);
      long written = System.nanoTime();

      task.pollUntil(() -> statusAfterCleanup("possible_gap") != null);
      System.out.printf(
          "[probes] reported after %d s%n", (System.nanoTime() - written) / 1_000_000_000);
      assertThat(task.payloads).as("only the fallback row").containsExactly(0);
      task.pollUntil(() -> "rows_missed".equals(statusAfterCleanup("problem_code")));
      database.run("SELECT outbox_resend(true, outbox => 'second')");

      assertThat(task.await(41)).isEqualTo(range(0, 40));
    }
  }

  /** A transaction that has written event 0 to an outbox outside the publication. */
  private Connection openWriter(DrivenCdcTask task) throws Exception {
    database.run("SELECT outbox_create('public', 'second')");
    try (Connection admin = database.connect()) {
      CdcDatabase.run(admin, ADD_SECOND);
      SchemaScripts.ROLES.apply(admin);
    }
    task.await(0);
    Connection writer = database.connect();
    writer.setAutoCommit(false);
    CdcDatabase.write(writer, "second_write", 0, 0);
    return writer;
  }

  private DrivenCdcTask shard(int number) {
    String name = "s_2_" + number;
    return new DrivenCdcTask(
        database.settings("slot.name", name, "publication.name", name, "topic.prefix", name));
  }

  /** Nothing has been committed to the outbox, so what the relay has read is a probe. */
  private void awaitProbe(DrivenCdcTask task, String slot) throws Exception {
    task.pollUntil(
        () ->
            database.has(
                "SELECT 1 FROM outbox_reads WHERE slot_name = '%s' AND read_lsn > '0/0'"
                    .formatted(slot)));
  }

  private void setPartitions(String persistence) throws SQLException {
    for (String partition : database.texts("SELECT partition FROM outbox_partitions('second')")) {
      database.run("ALTER TABLE %s SET %s".formatted(partition, persistence));
    }
  }

  /** After the most eager housekeeping: a row that is marked by mistake is gone. */
  private String statusAfterCleanup(String column) throws SQLException {
    database.run(
        "SELECT outbox_mark_published(outbox => 'second')",
        "SELECT outbox_cleanup('0', outbox => 'second')");
    return status(column);
  }

  private String status(String column) throws SQLException {
    return database
        .texts(
            "SELECT %s FROM outbox_status WHERE outbox_table = 'public.second'".formatted(column))
        .get(0);
  }
}
