package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** The replication connection neither harms its server nor depends on the server's defaults. */
@Tag("extended")
class ReplicationConnectionIT {

  /** More than the reader's queue and the sockets hold. */
  private static final int BACKLOG = 30;

  private static final String QUEUE_BYTES = "1000000";

  @ParameterizedTest
  @ValueSource(strings = {"true", "false"})
  void should_let_the_server_shut_down_while_the_task_is_not_polled(String fastPath)
      throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task =
            new DrivenCdcTask(
                database.settings(
                    "fast.path.enabled", fastPath, "max.queue.size.in.bytes", QUEUE_BYTES))) {
      database.awaitStreaming(task);
      writeLargeEvents(database, BACKLOG);
      awaitFullSockets(database);
      assertThat(database.has("SELECT 1 FROM pg_replication_slots WHERE active")).isTrue();

      CompletableFuture<Void> shutdown = CompletableFuture.runAsync(database.server()::stop);
      try {
        assertThat(shutdown).succeedsWithin(Duration.ofSeconds(30));
      } finally {
        shutdown.join();
        database.restart();
      }

      assertThat(task.await(BACKLOG)).hasSize(BACKLOG);
    }
  }

  @Test
  void should_stream_a_transaction_for_longer_than_the_databases_timeouts() throws Exception {
    try (CdcDatabase database = new CdcDatabase(19)) {
      String alter = "ALTER DATABASE %s SET ".formatted(database.settings().get("database.dbname"));
      database.run(alter + "transaction_timeout = '2s'", alter + "idle_session_timeout = '2s'");
      try (DrivenCdcTask task =
          new DrivenCdcTask(database.settings("max.queue.size.in.bytes", QUEUE_BYTES))) {
        database.awaitStreaming(task);
        List<String> sender = database.senders();
        writeLargeEvents(database, BACKLOG);
        awaitFullSockets(database);
        try (Connection other = database.connect()) {
          assertThatThrownBy(() -> CdcDatabase.run(other, "SELECT pg_sleep(60)"))
              .hasMessageContaining("transaction timeout");
        }

        assertThat(database.senders()).isEqualTo(sender);
        assertThat(task.await(BACKLOG)).hasSize(BACKLOG);
        assertThat(task.count("sessions-opened-total")).isOne();
      }
    }
  }

  @Test
  void should_stay_connected_while_nobody_polls() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task =
            new DrivenCdcTask(database.settings("driver.options", "-c wal_sender_timeout=1s"))) {
      database.awaitStreaming(task);
      List<String> sender = database.senders();
      String later = database.texts("SELECT now() + '2s'").get(0);
      Wait.require(
          "a later status",
          DrivenCdcTask.TIMEOUT,
          () ->
              database.has(
                  "SELECT 1 FROM pg_stat_replication WHERE now() > '%s'".formatted(later)));
      assertThat(database.senders()).isEqualTo(sender);
      database.write("outbox_write", 1, 1);

      assertThat(task.await(1)).containsExactly(1);
      assertThat(task.count("sessions-opened-total")).isOne();
    }
  }

  private static void awaitFullSockets(CdcDatabase database) {
    Wait.require(
        "the WAL sender to wait within the transaction",
        DrivenCdcTask.TIMEOUT,
        () ->
            database.has("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'WalSenderWriteData'"));
  }

  private static void writeLargeEvents(CdcDatabase database, int count) throws Exception {
    database.run(
        "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(repeat('x', 899000))) FROM generate_series(1, %d)"
            .formatted(count));
  }
}
