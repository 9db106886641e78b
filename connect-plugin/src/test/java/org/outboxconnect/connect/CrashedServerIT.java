package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * With {@code synchronous_commit=off} others see a transaction before it is on disk, and a crash of
 * the server undoes it. Its events must not have been sent by then.
 */
@Tag("extended")
class CrashedServerIT {

  private static final int CRASHES = 3;

  /** The first ones after a pause go to disk at once. */
  private static final int EVENTS = 20;

  private static final WorkFolder FOLDER = WorkFolder.create();
  private static PostgresServer server;

  @BeforeAll
  static void startServer() {
    server =
        PostgresServer.builder()
            .setting("fsync", "on")
            .setting("wal_writer_delay", "10s") // so long a commit may wait
            .start(FOLDER);
  }

  @AfterAll
  static void stopServer() {
    server.close();
    FOLDER.close();
  }

  @Test
  void should_hand_out_no_event_that_a_crash_undoes() throws Exception {
    for (int crash = 0; crash < CRASHES; crash++) {
      PollingDatabase database = new PollingDatabase(server);
      try (DrivenTask task = new DrivenTask(database.settings())) {
        task.poll();
        writeWithoutWaiting(database);
        assertThat(DrivenTask.payloads(task.await(EVENTS))).endsWith(Integer.toString(EVENTS));
        crash();
      }
      assertThat(database.reconnected().unpublished()).hasSize(EVENTS);
    }
  }

  /** The trap is real: what a plain query has read can be gone. */
  @Test
  void should_find_that_a_plain_query_sees_events_that_a_crash_undoes() throws Exception {
    int undone = 0;
    for (int crash = 0; crash < CRASHES; crash++) {
      PollingDatabase database = new PollingDatabase(server);
      writeWithoutWaiting(database);
      assertThat(database.unpublished()).hasSize(EVENTS);
      crash();
      undone += EVENTS - database.reconnected().unpublished().size();
    }
    assertThat(undone).isPositive();
  }

  private static void writeWithoutWaiting(PollingDatabase database) throws SQLException {
    try (Connection service = database.connect()) {
      PollingDatabase.run(service, "SET synchronous_commit = off");
      for (int event = 1; event <= EVENTS; event++) {
        PollingDatabase.write(service, "a", Integer.toString(event));
      }
    }
  }

  private static void crash() {
    long pid = server.pid();
    server.kill();
    assertThat(ProcessHandle.of(pid)).isEmpty();
    server.start();
  }
}
