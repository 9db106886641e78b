package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Retries neither change nor consume an event, whatever side effects a user's SMT has. */
@Tag("extended")
class SideEffectsIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack -> stack.pluginFolder(FailingSmt.pluginFolder()));

  private static final String CDC = "outbox-cdc.json";
  private static final String POLLING = "outbox-polling.json";
  private static final String PARKED =
      "(SELECT event_id, reason FROM outbox_held WHERE state = 'parked' UNION ALL SELECT event_id, reason FROM outbox_parked WHERE state = 'parked') AS parked";

  private final Parking parking = new Parking(PIPELINE);
  private final String type = "t" + UUID.randomUUID();
  private TopicFaults faults;

  @TempDir Path folder;

  @BeforeEach
  void removeRelays() throws SQLException {
    faults = new TopicFaults(PIPELINE);
  }

  /** The values of the polling connector are strings, which no SMT can change in place. */
  @Test
  void should_wrap_an_event_once_although_a_later_smt_fails_for_it() throws Exception {
    Path outage = Files.createFile(folder.resolve("outage"));
    write("a", 1, "valid");
    PIPELINE
        .rest()
        .create(
            connector(CDC, "none")
                .with("transforms", "guard,wrap,headers,outbox,own")
                .with("transforms.wrap.type", FailingSmt.class.getName())
                .with("transforms.wrap.habit", "wraps-in-place"));
    awaitParked("RetriableException");

    Files.delete(outage);

    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      assertThat(reader.await(1)).extracting(TopicReader::value).containsOnly("[\"1 valid\"]");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {CDC, POLLING})
  void should_park_an_event_that_an_smt_drops_because_a_probe_has_shown_it(String preset)
      throws Exception {
    Path outage = Files.createFile(folder.resolve("outage"));
    UUID first = write("a", 1, "valid");
    PIPELINE.rest().create(connector(preset, "drops-seen-ids"));
    awaitParked("RetriableException");

    Files.delete(outage);
    awaitParked(preset.equals(CDC) ? "dropped-after-probe" : "refused");
    write("a", 2, "valid");
    write("b", 3, "valid");

    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(3);
      PIPELINE.run("SELECT outbox_discard('{%s}')".formatted(first));
      assertThat(TopicFaults.numbers(reader, 2)).containsExactly(3, 2);
    }
  }

  @Test
  void should_park_a_dropped_event_again_after_the_connector_has_lost_its_history()
      throws Exception {
    Path outage = Files.createFile(folder.resolve("outage"));
    write("a", 1, "valid");
    PIPELINE.rest().create(connector(CDC, "drops-seen-ids"));
    awaitParked("RetriableException");
    Files.delete(outage);
    awaitParked("dropped-after-probe");
    PIPELINE.rest().stop(CdcPipeline.CONNECTOR);
    Wait.require(
        "the task to stop",
        GENEROUS,
        () -> PIPELINE.rest().status(CdcPipeline.CONNECTOR).tasks().isEmpty());

    PIPELINE.run("SELECT outbox_release()");
    assertThat(PIPELINE.texts("SELECT state FROM outbox_held")).containsExactly("queued");
    PIPELINE.rest().resume(CdcPipeline.CONNECTOR);

    awaitParked("dropped-after-probe");
  }

  @ParameterizedTest
  @ValueSource(strings = {CDC, POLLING})
  void should_not_close_what_the_live_chain_shares_with_a_probe(String preset) throws Exception {
    write("a", 1, "rejected");
    PIPELINE.rest().create(connector(preset, "shares-a-pool"));
    awaitParked("NumberFormatException");
    write("b", 2, "valid");

    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      assertThat(TopicFaults.numbers(reader, 2)).containsExactly(2);
      int calls = folder.toFile().list().length;
      // A probe calls the SMT twice, so a third call proves that one has ended.
      Wait.require("two probes", GENEROUS, () -> folder.toFile().list().length > calls + 2);
      write("b", 3, "valid");

      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(2, 3);
    }
    assertThat(faults.log()).doesNotContain("Another instance has closed the pool");
  }

  /** Without heartbeats, no offset passes the parked event. */
  @Test
  void should_omit_a_discarded_event_and_send_its_replay() throws Exception {
    Path outage = Files.createFile(folder.resolve("outage"));
    UUID discarded = parking.write("outbox_write", type, "a", 1, 10);
    PIPELINE
        .rest()
        .create(
            connector(CDC, "none")
                .with("transforms", "guard,headers,outbox,own,filter")
                .with("transforms.filter.type", "org.apache.kafka.connect.transforms.Filter")
                .with("transforms.filter.predicate", "isHeartbeat")
                .with("predicates", "isOutboxInsert,isHeartbeat")
                .with(
                    "predicates.isHeartbeat.type",
                    "org.apache.kafka.connect.transforms.predicates.TopicNameMatches")
                .with("predicates.isHeartbeat.pattern", "__debezium-heartbeat.*"));
    awaitParked("RetriableException");

    PIPELINE.stopConnector();
    PIPELINE.run("SELECT outbox_discard('{%s}')".formatted(discarded));
    Files.delete(outage);
    write("a", 2, "valid");
    PIPELINE.rest().resume(CONNECTOR);

    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      assertThat(TopicFaults.numbers(reader, 2)).containsExactly(2);

      PIPELINE.stopConnector();
      PIPELINE.run(
          "SELECT outbox_write('%s', 'a', 'Made', '\"3 replay\"'::jsonb, id => '%s')"
              .formatted(type, discarded));
      PIPELINE.rest().resume(CONNECTOR);
      assertThat(TopicFaults.numbers(reader, 3)).containsExactly(2, 3);
    }
  }

  private ConnectorFile connector(String preset, String habit) {
    ConnectorFile packaged =
        preset.equals(CDC)
            ? parking.connector(CDC).with("transforms", "guard,headers,outbox,own")
            : PIPELINE
                .packagedConnector(preset)
                .with("park.attempts", "1")
                .with("transforms", "own");
    return packaged
        .with("topic.creation.default.partitions", "1")
        .with("transforms.own.type", FailingSmt.class.getName())
        .with("transforms.own.habit", habit)
        .with("transforms.own.outage", folder.resolve("outage").toString());
  }

  private UUID write(String aggregate, int number, String word) throws SQLException {
    UUID id = UUID.randomUUID();
    PIPELINE.run(
        "SELECT outbox_append('%s', '%s', 'Made', '\"%d %s\"'::jsonb, id => '%s')"
            .formatted(type, aggregate, number, word, id));
    return id;
  }

  private void awaitParked(String reason) {
    parking.await("array_agg(reason) = '{%s}' FROM %s".formatted(reason, PARKED));
  }
}
