package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;

/** An event fails the task, which asks for a restart. That restart is impossible for a while. */
@Tag("extended")
class StandingRestartIT {

  private static final String CDC = "outbox-cdc.json";
  private static final String POLLING = "outbox-polling.json";

  /** Another worker takes over 25 seconds after a kill, whichever of the two leads the group. */
  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack ->
          stack
              .workers(2)
              .pluginFolder(FailingSmt.pluginFolder())
              .workerSetting("session.timeout.ms", "25000")
              .workerSetting("scheduled.rebalance.max.delay.ms", "0"));

  private final String type = "t" + UUID.randomUUID();

  @TempDir Path folder;

  @BeforeEach
  void prepare() throws SQLException {
    new TopicFaults(PIPELINE);
    PIPELINE.stack().broker().createTopic(type + ".events", 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {CDC, POLLING})
  void should_resume_after_an_smt_could_not_log_in(String preset) throws Exception {
    PIPELINE.create(connector(preset));
    long failedBefore = linesInLogs("Failed to start task");
    Path outage = Files.createFile(folder.resolve("login"));

    failTask();
    Wait.require(
        "two failed starts",
        GENEROUS,
        () -> linesInLogs("Failed to start task") >= failedBefore + 2);
    Files.delete(outage);

    awaitEvent("later");
  }

  @ParameterizedTest
  @ValueSource(strings = {CDC, POLLING})
  void should_not_restart_a_paused_task(String preset) throws Exception {
    PIPELINE.create(connector(preset));
    Path outage = Files.createFile(folder.resolve("login"));
    failTask();
    Wait.require("a failed start", GENEROUS, () -> status().traces().contains("cannot log in"));
    PIPELINE.rest().pause(CONNECTOR);
    Wait.require("the pause", GENEROUS, () -> status().state().equals("PAUSED"));
    Files.delete(outage);
    PIPELINE.rest().restartTasks(CONNECTOR);
    Wait.require("paused tasks", GENEROUS, () -> status().allTasksAre("PAUSED"));
    long tasks = linesInLogs("Creating task");

    awaitRequests(8); // they take longer than the connector's backoff

    assertThat(linesInLogs("Creating task")).isEqualTo(tasks);
    PIPELINE.rest().resume(CONNECTOR);
    awaitEvent("later");
  }

  @ParameterizedTest
  @ValueSource(strings = {CDC, POLLING})
  void should_resume_after_the_worker_of_the_connector_has_died(String preset) throws Exception {
    // A stopped connector has no task. It sends the next connector, but no task, to another worker.
    PIPELINE
        .rest()
        .create(
            "{\"name\": \"idle\", \"initial_state\": \"STOPPED\", \"config\": %s}"
                .formatted(connector(POLLING).named("idle").configJson()));
    Wait.require(
        "its worker", GENEROUS, () -> PIPELINE.rest().status("idle").state().equals("STOPPED"));
    PIPELINE.create(connector(preset));
    // Connect can stop a new task at once, and restart it in another rebalance. A kill during that
    // rebalance would leave the task stopped until the takeover, so wait until the task relays.
    PIPELINE.run("SELECT outbox_append('%s', 'early', 'Made', '{}'::jsonb)".formatted(type));
    awaitEvent("early");
    String id = status().workerId();
    ConnectWorker owner =
        PIPELINE.stack().connect().workers().stream()
            .filter(worker -> worker.id().equals(id))
            .findFirst()
            .orElseThrow();

    List<ConnectWorker> others = new ArrayList<>(PIPELINE.stack().connect().workers());
    others.remove(owner);
    new ConnectorTasks(PIPELINE).moveReaderTo(others.getFirst());

    owner.kill();
    try {
      failTask();
      Wait.require("the task to fail", GENEROUS, () -> status().failed());
      assertThat(status().workerId()).isEqualTo(id);

      awaitEvent("later");
    } finally {
      PIPELINE.rest().delete("idle");
      owner.start();
    }
  }

  @Test
  void should_send_the_event_again_if_a_polling_task_could_not_park_it() throws Exception {
    PIPELINE.create(connector(POLLING));
    PIPELINE.run("ALTER TABLE outbox_parked ADD CONSTRAINT rejects_all CHECK (false) NOT VALID");
    try {
      failTask();
      Wait.require("the failure to park", GENEROUS, () -> linesInLogs("Cannot park the") > 0);
    } finally {
      PIPELINE.run("ALTER TABLE outbox_parked DROP CONSTRAINT rejects_all");
    }

    awaitEvent("later");
    String parked =
        "SELECT aggregate_id FROM outbox WHERE id IN (SELECT event_id FROM outbox_parked) AND published_at IS NULL AND aggregate_type = '%s'";
    assertThat(PIPELINE.watch(parked.formatted(type))).containsExactly("first");
  }

  private ConnectorFile connector(String preset) {
    return PIPELINE
        .packagedConnector(preset)
        .named(CONNECTOR)
        .with("transforms", preset.equals(CDC) ? "guard,headers,outbox,own" : "own")
        .with("transforms.own.type", FailingSmt.class.getName())
        .with("transforms.own.login", folder.resolve("login").toString());
  }

  private void failTask() throws SQLException {
    PIPELINE.run(
        "SELECT outbox_append('%s', 'first', 'Made', '{\"fatal\": 1}'::jsonb)".formatted(type),
        "SELECT outbox_append('%s', 'later', 'Made', '{}'::jsonb)".formatted(type));
  }

  private void awaitEvent(String key) {
    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      reader.awaitKey(key);
    }
  }

  /** Each repetition of a request has its own connection. */
  private static void awaitRequests(int count) {
    Set<String> senders = new HashSet<>();
    Wait.require(
        "repeated requests",
        GENEROUS,
        () -> {
          senders.addAll(
              PIPELINE.watch(
                  "SELECT pid FROM pg_stat_activity WHERE application_name = 'outbox-restarts'"));
          return senders.size() >= count;
        });
  }

  private static ConnectorStatus status() {
    return PIPELINE.rest().status(CONNECTOR);
  }

  private static long linesInLogs(String text) throws IOException {
    long count = 0;
    for (ConnectWorker worker : PIPELINE.stack().connect().workers()) {
      count +=
          Files.readAllLines(worker.logFile(), ISO_8859_1).stream()
              .filter(line -> line.contains(text))
              .count();
    }
    return count;
  }
}
