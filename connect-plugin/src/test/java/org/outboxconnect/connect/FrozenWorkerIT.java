package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/** A task loses its locks when its process is frozen, but not when it is merely not polled. */
@Tag("extended")
@RequiredTool("kill")
class FrozenWorkerIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SHORT = "2000";
  private static final String HOLDER =
      """
      SELECT pid FROM pg_stat_activity WHERE datname = current_database()
        AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory')
      """;
  private static final String BLOCKED =
      "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' ";

  @AutoClose private final WorkFolder folder = WorkFolder.create();
  @AutoClose private final PollingDatabase database;

  FrozenWorkerIT() throws SQLException {
    database = new PollingDatabase();
  }

  /** Runs a task in its own process and prints what it sends. Nothing is ever acknowledged. */
  public static final class Worker {

    private Worker() {}

    public static void main(String[] keysAndValues) throws InterruptedException {
      Map<String, String> settings = new HashMap<>();
      for (int i = 0; i < keysAndValues.length; i += 2) {
        settings.put(keysAndValues[i], keysAndValues[i + 1]);
      }
      DrivenTask task = new DrivenTask(settings);
      while (true) {
        DrivenTask.payloads(task.poll()).forEach(payload -> System.out.println("sent " + payload));
      }
    }
  }

  @Test
  void should_hand_over_to_a_successor_and_back() throws Exception {
    assertHandsOver(Map.of("session.timeout.ms", SHORT));
  }

  @Test
  @Tag("soak")
  void should_hand_over_with_the_default_timeout() throws Exception {
    assertHandsOver(Map.of());
  }

  private void assertHandsOver(Map<String, String> overrides) throws Exception {
    database.write("a", "1");
    try (ChildProcess worker = startWorker(overrides)) {
      Wait.require("the first event", TIMEOUT, () -> !sentBy(worker).isEmpty());
      signal("STOP", worker);
      database.write("a", "2");

      try (DrivenTask successor = new DrivenTask(database.settings())) {
        List<SourceRecord> records = successor.await(2);
        assertThat(DrivenTask.payloads(records)).containsExactly("1", "2");
        signal("CONT", worker);
        database.write("a", "3");
        records.addAll(successor.await(1));
        successor.acknowledge(records);
      }

      database.write("a", "4");
      Wait.require("the resumed worker", TIMEOUT, () -> sentBy(worker).contains("4"));
      assertThat(sentBy(worker)).doesNotContain("2", "3");
    }
  }

  /** The session is not idle then: the server waits for room in the worker's socket. */
  @Test
  void should_hand_over_when_the_worker_freezes_while_it_reads_a_large_batch() throws Exception {
    try (ChildProcess worker = startWorker(Map.of("session.timeout.ms", "3000"));
        Connection writer = database.connect()) {
      blockTheRead(writer);
      PollingDatabase.run(
          writer,
          "SELECT outbox_append('order', 'a', 'Placed', to_jsonb(repeat('x', 800000))) FROM generate_series(1, 20)");
      signal("STOP", worker);
      PollingDatabase.run(writer, "COMMIT");
      awaitHolder("AND wait_event = 'ClientWrite'");

      try (DrivenTask successor = new DrivenTask(database.settings())) {
        successor.acknowledge(successor.await(1)); // the first large event is sent alone
        assertThat(successor.await(19)).hasSize(19);
      } finally {
        worker.kill();
      }
    }
  }

  @Test
  void should_keep_the_session_and_its_notifications_while_the_task_is_not_polled()
      throws Exception {
    database.run("SELECT outbox_notify(true)");
    Map<String, String> settings = database.settings();
    settings.put("session.timeout.ms", "3000");
    settings.put("notify.enabled", "true");
    settings.put("poll.interval.ms", "60000");
    try (DrivenTask task = new DrivenTask(settings)) {
      task.rest(2);
      database.write("a", "1");

      awaitHolder("AND query_start > (SELECT created_at + interval '3.5 s' FROM outbox)");

      assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
      assertThat(task.count("sessions-opened-total")).isEqualTo(1);
    }
  }

  /**
   * Retries if the lock blocks another of the task's queries, whose result would be small. That
   * includes those of its start: registering takes an advisory lock too, but does not keep it.
   */
  private void blockTheRead(Connection writer) {
    Wait.require(
        "the read to wait for the table lock",
        TIMEOUT,
        () -> {
          PollingDatabase.run(writer, "ROLLBACK");
          awaitHolder("AND wait_event_type <> 'Lock'");
          PollingDatabase.run(writer, "BEGIN; LOCK outbox");
          Wait.require("a blocked query", TIMEOUT, () -> !database.texts(BLOCKED).isEmpty());
          return !database.texts(BLOCKED + "AND query LIKE '%payload::text%'").isEmpty();
        });
  }

  private void awaitHolder(String condition) {
    Wait.require(
        "a session with the locks " + condition,
        TIMEOUT,
        () -> !database.texts(HOLDER + condition).isEmpty());
  }

  private ChildProcess startWorker(Map<String, String> overrides) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", Worker.class.getName()));
    Map<String, String> settings = database.settings();
    settings.putAll(overrides);
    settings.forEach((key, value) -> command.addAll(List.of(key, value)));
    Map<String, String> environment = Map.of("CLASSPATH", System.getProperty("java.class.path"));
    return ChildProcess.start("worker", command, environment, folder.path(), folder.log("worker"));
  }

  private static List<String> sentBy(ChildProcess worker) throws Exception {
    return Files.readAllLines(worker.logFile()).stream()
        .filter(line -> line.startsWith("sent "))
        .map(line -> line.substring("sent ".length()))
        .toList();
  }

  private static void signal(String name, ChildProcess worker) throws Exception {
    Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(worker.pid())).start();
    assertThat(kill.waitFor()).isZero();
  }
}
