package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;

/** A task fails where retrying cannot help, and only there. */
@Tag("extended")
class TaskFailuresIT {

  @Test
  @SuppressWarnings("try") // the watch works in the background
  void should_fail_without_creating_a_dropped_slot_and_be_restarted_after_each_repair()
      throws Exception {
    AtomicInteger restarts = new AtomicInteger();
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.settings());
        TcpProxy proxy = TcpProxy.to(database.server().host(), database.server().port());
        RecoveryWatch watch =
            RecoveryWatch.start(
                new CdcConfig(database.settings("database.port", "" + proxy.port())),
                task,
                isRecovered -> restarts.incrementAndGet())) {
      task.await(0);
      database.dropSlots();

      assertFails(task, "slot \"outbox\" does not exist", "slot-recovery.md");
      assertThat(database.texts("SELECT 1 FROM pg_replication_slots")).isEmpty();
      assertThat(restarts).hasValue(0);
      proxy.stall(); // to the watch, a slot that is still being created is one more cause
      String checks = "SELECT 1 FROM pg_stat_activity WHERE usename = 'relay' AND state = 'active'";
      Wait.require("the last check", DrivenCdcTask.TIMEOUT, () -> !database.has(checks));
      database.run(
          "DROP PUBLICATION outbox",
          "CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert')",
          "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
      proxy.restore();
      Wait.require("a restart for the new cause", DrivenCdcTask.TIMEOUT, () -> restarts.get() == 1);
      assertThat(database.status("problem")).contains("lacks outbox_heartbeat");
      database.install();
      Wait.require("the restart", DrivenCdcTask.TIMEOUT, () -> restarts.get() == 2);
    }
  }

  @Test
  @SuppressWarnings("try") // the watch works in the background
  void should_restart_only_a_stalled_task_when_the_watch_has_an_outdated_password()
      throws Exception {
    AtomicInteger restarts = new AtomicInteger();
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      CdcConfig outdated =
          new CdcConfig(
              database.settings("database.password", "old", "heartbeat.interval.ms", "100"));
      CountingOffsets offsets = new CountingOffsets(task, new AtomicInteger());
      task.await(0);
      try (RecoveryWatch watch =
          RecoveryWatch.start(outdated, offsets, isRecovered -> restarts.incrementAndGet())) {
        task.pollUntil(() -> offsets.reads.get() >= 2);
        database.dropSlots();
        assertThat(restarts).hasValue(0);
        assertFails(task, "slot \"outbox\" does not exist");

        Wait.require("the restart", DrivenCdcTask.TIMEOUT, () -> restarts.get() > 0);
      }
    }
  }

  private record CountingOffsets(DrivenCdcTask task, AtomicInteger reads)
      implements OffsetStorageReader {
    @Override
    public <T> Map<String, Object> offset(Map<String, T> partition) {
      reads.incrementAndGet();
      return task.offset(partition);
    }

    @Override
    public <T> Map<Map<String, T>, Map<String, Object>> offsets(
        Collection<Map<String, T>> partitions) {
      return task.offsets(partitions);
    }
  }

  @Test
  void should_stream_with_the_credentials_as_given() throws Exception {
    String user = "odd & rélay " + CdcDatabase.reader;
    String password = " a'b\"c&d=%20+\\n $1 ä€ ";
    try (CdcDatabase database = new CdcDatabase()) {
      database.run(
          "CREATE ROLE \"%s\" LOGIN REPLICATION PASSWORD $p$%s$p$ IN ROLE outbox_relay"
              .formatted(user, password));
      database.write("outbox_write", 1, 1);

      try (DrivenCdcTask task =
          new DrivenCdcTask(
              database.settings("database.user", user, "database.password", password))) {
        assertThat(task.await(1)).containsExactly(1);
      }
    }
  }

  @Test
  void should_fail_when_the_slot_is_invalidated() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.server().set("max_slot_wal_keep_size", "1MB");
      Wait.require(
          "the slot to be invalidated",
          DrivenCdcTask.TIMEOUT,
          () -> {
            database.run("CREATE TABLE t (); DROP TABLE t", "SELECT pg_switch_wal()", "CHECKPOINT");
            return database.has("SELECT 1 FROM pg_replication_slots WHERE wal_status = 'lost'");
          });
      database.server().set("max_slot_wal_keep_size", "-1");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        assertFails(task, "invalidated", "slot-recovery.md");
      }
    }
  }

  @Test
  void should_fail_when_the_role_loses_replication_while_it_runs() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.run(
          "DROP ROLE IF EXISTS demoted",
          "CREATE ROLE demoted LOGIN REPLICATION PASSWORD 'secret' IN ROLE outbox_relay");
      try (DrivenCdcTask task = new DrivenCdcTask(database.settings("database.user", "demoted"))) {
        task.await(0);
        database.run("ALTER ROLE demoted NOREPLICATION");

        assertFails(task, "database.user", "REPLICATION");
      }
    }
  }

  @Test
  void should_fail_and_make_writers_keep_rows_when_the_slot_is_undecodable() throws Exception {
    try (CdcDatabase database = new CdcDatabase(17)) {
      database.run("DROP PUBLICATION outbox");
      database.write("outbox_write", 1, 5);
      database.install();

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        assertFails(task, "is undecodable", "slot-recovery.md");
      }
      database.write("outbox_write", 6, 10);
      assertThat(database.status("concat(fallback_rows, ' ', problem)"))
          .startsWith("10 ")
          .contains("is undecodable");
    }
  }

  /** Debezium opens several connections, and gives up on some failures between two of them. */
  @Test
  void should_retry_whichever_connection_fails_while_debezium_starts() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.write("outbox_write", 1, 1);
      FailingSockets.failEachInTurn();
      try (DrivenCdcTask task =
          new DrivenCdcTask(
              database.settings(
                  "driver.socketFactory", FailingSockets.class.getName(),
                  "driver.sslmode", "disable",
                  "retriable.restart.connector.wait.ms", "1"))) {
        assertThat(task.await(1)).containsExactly(1);
        assertThat(FailingSockets.failures()).isGreaterThan(CdcDatabase.isDirect() ? 1 : 5);
      }
    }
  }

  private static void assertFails(DrivenCdcTask task, String... parts) {
    assertThatThrownBy(() -> task.pollUntil(() -> false)).hasMessageContainingAll(parts);
  }
}
