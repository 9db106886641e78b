package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.SpillCommand.outcomes;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** When the command drops a slot and when it does not, beside a connector that recreates it. */
@Tag("extended")
class SpillCommandIT {

  /** Has the documented privileges and no others. */
  private static final String LOGIN = "spiller";

  private static final String READER = "SELECT active_pid FROM pg_replication_slots";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private final Parking parking = new Parking(PIPELINE);
  private String type;
  private int written;

  @BeforeAll
  static void createLogin() throws SQLException {
    PIPELINE.run(
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s' IN ROLE outbox_relay, pg_signal_backend"
            .formatted(LOGIN, CdcPipeline.PASSWORD));
  }

  @Test
  void should_repeat_nothing_when_it_takes_the_slot_of_a_paused_connector() throws Exception {
    takeSlotOfPausedConnector("fail");
  }

  @Test
  @Tag("soak")
  void should_repeat_nothing_when_it_takes_the_slot_of_a_connector_that_parks() throws Exception {
    takeSlotOfPausedConnector("park");
  }

  private void takeSlotOfPausedConnector(String policy) throws Exception {
    start("paused-" + policy, connector(policy));
    List<String> sender = PIPELINE.texts(READER);
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, ""))).doesNotContain(SpillCommand.DROPPED);
    assertThat(PIPELINE.texts(READER)).isEqualTo(sender);
    write(3);
    try (TopicReader topic = PIPELINE.reader(type + ".events")) {
      topic.await(written); // an event in flight may be repeated
    }
    PIPELINE.rest().pause(CONNECTOR);
    Wait.require(
        "the tasks to pause",
        GENEROUS,
        () -> PIPELINE.rest().status(CONNECTOR).allTasksAre("PAUSED"));
    write(3);

    SpillCommand.spill(PIPELINE, LOGIN);

    assertThat(PIPELINE.texts(READER)).isNotEqualTo(sender);
    resumeAndRequireEachOnce();
  }

  @Test
  void should_act_only_above_its_threshold() throws Exception {
    start("threshold", parking.connector("outbox-cdc.json"));
    PIPELINE.stopConnector();
    write(3);
    PIPELINE.run("SELECT pg_switch_wal()", "CHECKPOINT");

    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, "--above auto")))
        .containsExactly("below_threshold");
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, "--above 1GB")))
        .containsExactly("below_threshold");
    assertThat(PIPELINE.texts(READER)).hasSize(1);
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, "--above 1kB")))
        .containsExactly(SpillCommand.DROPPED);
    assertThat(PIPELINE.texts(READER)).isEmpty();

    resumeAndRequireEachOnce();
  }

  @Test
  void should_lose_and_reorder_nothing_of_a_writer_that_deletes_its_own_rows() throws Exception {
    start("direct-writer", parking.connector("outbox-cdc.json"));
    PIPELINE.stopConnector();
    for (int order = 0; order < 20; order++) {
      PIPELINE.run(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (md5('%2$d')::uuid, '%1$s', 'a', 'Made', '\"%2$d x\"'); DELETE FROM outbox WHERE id = md5('%2$d')::uuid"
              .formatted(type, ++written));
      write(1);
    }

    SpillCommand.spill(PIPELINE, LOGIN);

    assertThat(PIPELINE.texts(READER)).isEmpty();
    resumeAndRequireEachOnce();
  }

  private ConnectorFile connector(String policy) {
    return parking
        .connector("outbox-cdc.json")
        .with(CdcPipeline.POLICY, policy)
        .with("retriable.restart.connector.wait.ms", "250");
  }

  /** Returns when the connector has confirmed a first event, so that a stop repeats nothing. */
  private void start(String aggregateType, ConnectorFile connector) throws SQLException {
    type = aggregateType;
    written = 0;
    PIPELINE.stack().broker().createTopic(type + ".events", 1);
    assertThat(PIPELINE.reconfigure(connector).running()).isTrue();
    write(1);
    PIPELINE.awaitStreaming();
    parking.awaitConfirmation();
  }

  private void write(int events) throws SQLException {
    for (int i = 0; i < events; i++) {
      parking.write("outbox_write", type, "a", ++written, 1_000);
    }
  }

  private void resumeAndRequireEachOnce() throws SQLException {
    write(1);
    PIPELINE.rest().resume(CONNECTOR);
    PIPELINE.awaitStreaming();
    write(1);
    try (TopicReader topic = PIPELINE.reader(type + ".events")) {
      assertThat(topic.awaitText("\"%d x".formatted(written)))
          .extracting(Parking::number)
          .isEqualTo(Parking.numbers(1, written));
    }
    assertThat(PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status")).containsOnly("");
  }
}
