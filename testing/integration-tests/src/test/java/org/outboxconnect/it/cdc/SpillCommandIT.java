package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.SpillCommand.outcomes;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** When the command takes a slot and when it does not, and what a killed one leaves. */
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
    takeSlotOfPausedConnector("direct", "fail");
  }

  @Test
  @Tag("soak")
  void should_repeat_nothing_when_it_takes_the_slot_of_the_other_reader() throws Exception {
    takeSlotOfPausedConnector("debezium", "park");
  }

  private void takeSlotOfPausedConnector(String reader, String policy) throws Exception {
    start("paused-" + reader, connector(reader, policy));
    List<String> sender = PIPELINE.texts(READER);
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, ""))).containsExactly("catching_up");
    assertThat(PIPELINE.texts(READER)).isEqualTo(sender);
    write(3);
    try (TopicReader topic = PIPELINE.reader(type + ".events")) {
      topic.await(written); // an event in flight may be repeated
    }
    PIPELINE.rest().pause(CONNECTOR);
    Wait.require(
        "the task to pause",
        GENEROUS,
        () -> PIPELINE.rest().status(CONNECTOR).tasks().get(0).state().equals("PAUSED"));
    write(3);

    assertThat(SpillCommand.takeSlot(PIPELINE, LOGIN)).isGreaterThanOrEqualTo(3);

    assertThat(PIPELINE.texts(READER)).isNotEqualTo(sender);
    resumeAndRequireEachOnce();
  }

  @Test
  void should_store_and_send_nothing_twice_when_it_is_killed_before_it_confirms() throws Exception {
    killTwice("debezium", "fail");
  }

  @Test
  @Tag("soak")
  void should_store_and_send_nothing_twice_after_a_kill_with_the_other_reader() throws Exception {
    killTwice("direct", "park");
  }

  private void killTwice(String reader, String policy) throws Exception {
    start("killed-" + reader, connector(reader, policy));
    PIPELINE.stopConnector();

    killBetweenCommitAndConfirmation();
    write(2);
    assertThat(SpillCommand.spill(PIPELINE)).isEqualTo(2);
    killBetweenCommitAndConfirmation();

    assertThat(spilledEvents()).hasSize(8).doesNotHaveDuplicates();
    resumeAndRequireEachOnce();
  }

  private void killBetweenCommitAndConfirmation() throws Exception {
    int before = spilledEvents().size();
    write(2);
    String end = PIPELINE.texts("SELECT pg_current_wal_flush_lsn()").get(0);
    write(1);
    try (SpillGate gate = new SpillGate(PIPELINE);
        SpillCommand command = SpillCommand.start(PIPELINE, "")) {
      gate.killBeforeConfirmation(command);
    }
    assertThat(spilledEvents()).hasSize(before + 3);
    assertThat(parking.holds(Parking.isConfirmed(end))).isFalse();
  }

  @Test
  void should_act_only_above_its_threshold_and_not_beside_another_run() throws Exception {
    start("threshold", parking.connector("outbox-cdc.json"));
    PIPELINE.stopConnector();
    while (written <= 25) { // more than one chunk
      parking.write("outbox_write", type, "a", ++written, 800_000);
    }
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, "--above auto")))
        .containsExactly("below_threshold");
    assertThat(outcomes(SpillCommand.run(PIPELINE, 0, "--above 1GB")))
        .containsExactly("below_threshold");
    assertThat(spilledEvents()).isEmpty();

    try (SpillGate gate = new SpillGate(PIPELINE);
        SpillCommand first = SpillCommand.start(PIPELINE, "--above 1kB")) {
      gate.awaitArrival(first);
      assertThat(outcomes(SpillCommand.run(PIPELINE, 0, ""))).containsExactly("busy");
      gate.open();
      assertThat(SpillCommand.events(first.finish(0))).isEqualTo(25);
    }

    assertThat(PIPELINE.texts("SELECT DISTINCT xmin::text FROM outbox_held")).hasSizeGreaterThan(1);
    resumeAndRequireEachOnce();
  }

  @Test
  void should_refuse_when_debeziums_own_class_has_taken_over_the_slot() throws Exception {
    start("before-debezium", parking.connector("outbox-cdc.json"));
    PIPELINE.stopConnector();
    PIPELINE.run("SELECT outbox_set_relay('unknown')");
    start("debezium", CdcPipeline.confirmingOften(PIPELINE.debeziumConnector()).named(CONNECTOR));
    PIPELINE.stopConnector();
    write(1);

    JsonNode result = SpillCommand.run(PIPELINE, 1, "");

    assertThat(outcomes(result)).containsExactly("refused");
    assertThat(result.toString()).containsIgnoringCase("retire");
    assertThat(spilledEvents()).isEmpty();
    resumeAndRequireEachOnce();
    parking.awaitConfirmation();
  }

  private ConnectorFile connector(String reader, String policy) {
    return parking
        .connector("outbox-cdc.json")
        .with("reader", reader)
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
    parking.awaitHeld(0);
    write(1);
    try (TopicReader topic = PIPELINE.reader(type + ".events")) {
      assertThat(topic.awaitText("\"%d x".formatted(written)))
          .extracting(Parking::number)
          .isEqualTo(Parking.numbers(1, written));
    }
    assertThat(PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status")).containsOnly("");
  }

  private static List<String> spilledEvents() throws SQLException {
    return PIPELINE.texts(
        "SELECT event_id FROM outbox_held WHERE state = 'spilled' AND outbox_table = 'outbox'::regclass");
  }
}
