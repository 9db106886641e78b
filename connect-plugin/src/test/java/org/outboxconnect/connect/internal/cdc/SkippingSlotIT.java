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
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.testing.RequiredTool;

/** A slot that skips the rows of one outbox while its heartbeats arrive. */
@Tag("extended")
class SkippingSlotIT {

  private static final String ADD_SECOND = "SET outbox.table_name = second";

  private CdcDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_deliver_the_rows_that_the_slot_skips() throws Exception {
    database = new CdcDatabase();
    database.run("SELECT outbox_create_partitioned('public', 'second', 1)");
    database.install(ADD_SECOND);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.write("second_append", 1, 1);
      task.pollUntil(this::isSettled);
      database.awaitStreaming(task);
      setPartitions("UNLOGGED");
      database.write("second_append", 2, 3);
      task.await(3);
      assertThat(task.events.subList(1, 3)).noneMatch(DrivenCdcTask::isStreamed);

      setPartitions("LOGGED");
      database.write("second_append", 4, 4);
      task.pollUntil(this::isSettled);
      assertThat(task.payloads).isEqualTo(range(1, 4));
      assertThat(status("problem")).isNull();
    }
  }

  @Test
  void should_miss_no_row_after_rollbacks_on_shards() throws Exception {
    database = new CdcDatabase(19);
    database.run("SELECT outbox_create_partitioned('public', 'second', 1, 's', 's', 2)");
    database.install(ADD_SECOND);
    try (DrivenCdcTask first = shard(0);
        DrivenCdcTask second = shard(1)) {
      first.await(0);
      second.await(0);
      database.run("BEGIN; SELECT second_append('order', 'a', 'Placed', '0'); ROLLBACK");
      database.write("second_append", 1, 1);
      first.pollUntil(() -> {
        second.await(0);
        return isSettled();
      });

      List<Integer> payloads = new ArrayList<>(first.payloads);
      payloads.addAll(second.payloads);
      assertThat(payloads).containsExactly(1);
      assertThat(status("coalesce(problem, possible_gap)")).isNull();
      assertThat(first.count("sessions-opened-total")).isOne();
      assertThat(second.count("sessions-opened-total")).isOne();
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
          new FutureTask<>(() -> {
            database.install(ADD_SECOND);
            return null;
          });
      new Thread(install).start();
      task.pollUntil(() ->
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
  void should_lose_no_row_when_that_outbox_is_added_without_the_lock() throws Exception {
    database = new CdcDatabase("17.4");
    try (DrivenCdcTask task =
            new DrivenCdcTask(database.settings("heartbeat.interval.ms", "5000"));
        Connection writer = openWriter(task)) {
      database.run("ALTER PUBLICATION outbox ADD TABLE second");
      database.install(ADD_SECOND);
      writer.commit();
      database.write("second_append", 1, 40);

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
    database.awaitStreaming(task);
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

  private boolean isSettled() throws SQLException {
    return !database.has("SELECT 1 FROM second WHERE published_at IS NULL");
  }

  private void setPartitions(String persistence) throws SQLException {
    for (String partition : database.texts("SELECT partition FROM outbox_partitions('second')")) {
      database.run("ALTER TABLE %s SET %s".formatted(partition, persistence));
    }
  }

  private String status(String column) throws SQLException {
    return database
        .texts(
            "SELECT %s FROM outbox_status WHERE outbox_table = 'public.second'".formatted(column))
        .get(0);
  }
}
