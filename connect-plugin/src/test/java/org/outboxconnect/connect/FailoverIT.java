package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The primary dies with a commit that its standby has missed, and the standby is promoted. */
@Tag("extended")
class FailoverIT {

  private static final Duration GENEROUS = Duration.ofSeconds(30);

  @AutoClose private static final WorkFolder FOLDER = WorkFolder.create();

  @Test
  void should_hand_out_nothing_that_a_synchronous_standby_lacks() throws Exception {
    assertThat(handedOutAndUndone("*")).isEmpty();
  }

  /** The trap is real, and the reference page says so. */
  @Test
  void should_find_an_event_without_its_commit_when_replication_is_asynchronous() throws Exception {
    assertThat(handedOutAndUndone("")).containsExactly("2");
  }

  private static List<String> handedOutAndUndone(String synchronousStandbys) throws Exception {
    try (PostgresServer primary = PostgresServer.builder().start(FOLDER)) {
      PollingDatabase database = new PollingDatabase(primary);
      database.run("SET synchronous_commit = local"); // of the service
      database.write("a", "1");
      PostgresServer standby = primary.startStandby();
      primary.set("synchronous_standby_names", synchronousStandbys);
      List<String> handedOut;
      try (DrivenTask task = new DrivenTask(database.settings())) {
        assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
        standby.kill();
        database.write("a", "2");
        handedOut = pollAndKill(task, database);
      }

      standby.start();
      standby.promote();
      Map<String, String> settings = database.settings();
      settings.put("database.port", Integer.toString(standby.port()));
      try (DrivenTask task = new DrivenTask(settings)) {
        assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
      }
      return handedOut;
    }
  }

  /** The primary dies when the task has handed out what it read, or waits for the standby. */
  private static List<String> pollAndKill(DrivenTask task, PollingDatabase database)
      throws Exception {
    FutureTask<List<SourceRecord>> polling = new FutureTask<>(() -> task.rest(2));
    new Thread(polling, "polling").start();
    Wait.require(
        "the task to read",
        GENEROUS,
        () ->
            polling.isDone()
                || !database
                    .texts("SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
                    .isEmpty());
    database.server().kill();
    return DrivenTask.payloads(polling.get(GENEROUS.toSeconds(), TimeUnit.SECONDS));
  }
}
