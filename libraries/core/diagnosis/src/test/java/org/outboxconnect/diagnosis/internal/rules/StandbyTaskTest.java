package org.outboxconnect.diagnosis.internal.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Scene.says;
import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.aServer;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.aSlot;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.TaskRole;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerBuilder;
import org.outboxconnect.diagnosis.internal.status.Statuses;

/** A CDC connector with two tasks, of which task 1 holds the reader's lock. */
class StandbyTaskTest {

  private static final String READER = "outbox-reader 1 outbox";

  private final Scene scene = Scene.healthy();

  @ParameterizedTest
  @CsvSource({
    "RUNNING, RUNNING, RUNNING,",
    "RUNNING, UNKNOWN, RUNNING,",
    "UNASSIGNED, UNASSIGNED, RUNNING,",
    "UNASSIGNED, UNASSIGNED, UNASSIGNED, CONNECTOR_STOPPED WARNING",
    "PAUSED, PAUSED, PAUSED, CONNECTOR_STOPPED WARNING",
    "RUNNING, FAILED, RUNNING, TASK_FAILED WARNING",
    "RUNNING, RUNNING, FAILED, TASK_FAILED CRITICAL"
  })
  void should_judge_a_connector_by_its_reader(
      String state, String other, String reader, String finding) {
    assertThat(status(aServer("db"), connector(state, other, reader)).findings())
        .extracting(found -> found.kind() + " " + found.severity())
        .isEqualTo(Stream.ofNullable(finding).toList());
  }

  @Test
  void should_not_trust_the_roles_of_a_stale_poll() {
    MonitorStatus status =
        status(
            aServer("db").seenAgo(Duration.ofHours(1)), connector("RUNNING", "RUNNING", "RUNNING"));

    assertThat(status.connectors().get(0).sample().value().orElseThrow().reader()).isEmpty();
  }

  @Test
  void should_not_say_that_delivery_has_stopped_when_only_the_other_task_has_failed() {
    scene.look.taskConnections = List.of(READER);
    scene.look.connector = connector("RUNNING", "FAILED", "RUNNING");

    SlotAssessment slot = scene.next(Look::consume);

    assertThat(slot).matches(says(Verdict.TASK_FAILED, Severity.WARNING));
    assertThat(slot.judgement().diagnosis().orElseThrow().cause()).startsWith("Task 1 still reads");
  }

  @Test
  void should_not_blame_the_other_worker_when_the_reader_leaves_the_slot_unused() {
    scene.look.taskConnections = List.of(READER);
    scene.look.connector = connector("UNASSIGNED", "UNKNOWN", "RUNNING");

    SlotAssessment slot = scene.run(Duration.ofMinutes(3), Scene.NOBODY);

    assertThat(slot.judgement().diagnosis().orElseThrow().cause())
        .contains("its task hangs")
        .doesNotContain("does not respond");
  }

  @Test
  void should_read_a_cut_name_unless_it_fits_another_slot_too() {
    String slot = "s".repeat(50) + "_2_0";
    ServerBuilder server =
        aServer("db")
            .connectedBy(
                ("outbox-standby 0 " + slot).substring(0, 63),
                ("outbox-reader 1 " + slot).substring(0, 63),
                "outbox-reader 0 other");

    assertThat(roles(server.with(aSlot(slot), aSlot("other")), slot))
        .isEqualTo(Map.of(0, TaskRole.STANDBY, 1, TaskRole.READER));
    assertThat(roles(server.with(aSlot(slot), aSlot("s".repeat(50) + "_2_1")), slot)).isEmpty();
  }

  private static Map<Integer, TaskRole> roles(ServerBuilder server, String slot) {
    return Statuses.of(server).servers().get(0).look().sample().taskRoles(slot);
  }

  private static MonitorStatus status(ServerBuilder server, ConnectSample connector) {
    return Statuses.with(
        Statuses.of(server.with(aSlot("outbox")).connectedBy(READER)),
        List.of(
            new ConnectorStatus(
                "main", "outbox", "db", "outbox", Reading.known(connector), 0, null)),
        List.of());
  }

  private static ConnectSample connector(String state, String first, String second) {
    return ConnectSamples.of(
        "outbox",
        state,
        List.of(new Task(0, first, "a:8083"), new Task(1, second, "b:8083")),
        null);
  }
}
