package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
import org.outboxconnect.stack.process.Wait;

/** A task fails where retrying cannot help, and only there. */
@Tag("extended")
class TaskFailuresIT {

  private static final String REVOKE =
      "REVOKE ALL ON FUNCTION outbox_cdc_outboxes FROM outbox_relay";

  @Test
  @SuppressWarnings("try") // the watch works in the background
  void should_be_restarted_after_a_repair_but_not_after_creating_its_slot() throws Exception {
    AtomicInteger restarts = new AtomicInteger();
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task = new DrivenCdcTask(database.settings());
        RecoveryWatch watch =
            RecoveryWatch.start(
                new CdcConfig(database.settings()),
                task,
                isRecovered -> restarts.incrementAndGet())) {
      task.await(0);
      database.dropSlots();
      database.write("outbox_write", 1, 1);
      database.awaitStreaming(task);
      assertThat(task.payloads).containsExactly(1);
      assertThat(restarts).hasValue(0);

      database.run(REVOKE);
      assertFails(task, "may not call", "outboxctl install");
      database.install();
      Wait.require("the restart", DrivenCdcTask.TIMEOUT, () -> restarts.get() == 1);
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
        database.run(REVOKE);
        assertThat(restarts).hasValue(0);
        assertFails(task, "may not call");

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
    String user = "odd & rélay";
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
  void should_replace_an_invalidated_slot() throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      database.write("outbox_write", 1, 3);
      invalidateSlot(database);

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        database.awaitStreaming(task);
        assertThat(task.payloads).containsExactly(1, 2, 3);
      }
    }
  }

  @Test
  void should_reconnect_when_the_slot_is_invalidated_between_its_check_and_debeziums_start()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      DrivenCdcTask context = new DrivenCdcTask(database.settings());
      context.close();
      invalidateSlot(database);
      CdcConfig config = new CdcConfig(database.settings());

      try (CdcConnection connection = CdcConnection.open(config)) {
        assertThatThrownBy(() ->
                DebeziumStream.start(
                    config,
                    true,
                    context,
                    connection,
                    new Position.Origin("source", "session", 0),
                    false))
            .hasStackTraceContaining("has been invalidated")
            .matches(Failures::isTransient, "is transient");
      }
    }
  }

  private static void invalidateSlot(CdcDatabase database) throws Exception {
    database.server().set("max_slot_wal_keep_size", "1MB");
    Wait.require(
        "the slot to be invalidated",
        DrivenCdcTask.TIMEOUT,
        () -> {
          database.run("CREATE TABLE t (); DROP TABLE t", "SELECT pg_switch_wal()", "CHECKPOINT");
          return database.has("SELECT 1 FROM pg_replication_slots WHERE wal_status = 'lost'");
        });
    database.server().set("max_slot_wal_keep_size", "-1");
  }

  @Test
  void should_advance_the_slot_past_changes_that_cannot_be_decoded() throws Exception {
    try (CdcDatabase database = new CdcDatabase(17)) {
      database.run("DROP PUBLICATION outbox");
      database.write("outbox_write", 1, 5);
      database.run(
          "CREATE PUBLICATION outbox FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(5);
        database.requireLiveStream(task);
        database.write("outbox_write", 6, 10);

        assertThat(task.await(10)).isEqualTo(range(1, 10));

        assertThat(database.status("problem")).isNull();
      }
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
        database.requireLiveStream(task);
        assertThat(FailingSockets.failures()).isGreaterThan(2);
      }
    }
  }

  private static void assertFails(DrivenCdcTask task, String... parts) {
    assertThatThrownBy(() -> task.pollUntil(() -> false)).hasMessageContainingAll(parts);
  }
}
