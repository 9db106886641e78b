package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** Where parking works, and where validation refuses it. */
@Tag("extended")
class ParkingSetupsIT {

  private static final String PRESET = "outbox-cdc.json";

  @Nested
  class With_one_slot {

    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    private final Parking parking = new Parking(PIPELINE);
    private TopicFaults faults;

    @BeforeEach
    void removeRelays() throws SQLException {
      faults = new TopicFaults(PIPELINE);
    }

    @Test
    void should_park_events_of_every_write_mode() throws Exception {
      PIPELINE.create(parking.connector("outbox-cdc.json"));
      PIPELINE.awaitStatus("relay = 'cdc' AND problem IS NULL");

      for (String mode : List.of("write", "append")) {
        parking.requireOrderAroundInvalidEvent("mode-" + mode, "outbox_" + mode);
      }

      PIPELINE.awaitSettled();
    }

    @Test
    void should_park_a_row_of_the_table_and_hold_streamed_events_behind_it() throws Exception {
      faults.removeRelays();
      UUID invalid = parking.write("outbox_write", "Table", "a", 1, Parking.INVALID_BYTES);
      parking.write("outbox_write", "Table", "a", 2, 10);
      assertThat(PIPELINE.texts("SELECT id FROM outbox")).hasSize(2);
      PIPELINE.createSlot();
      PIPELINE.create(parking.connector(PRESET));
      parking.awaitHeld(2);
      parking.write("outbox_write", "Table", "a", 3, 10);
      parking.write("outbox_write", "Table", "b", 4, 10);

      try (TopicReader reader = PIPELINE.reader("Table.events")) {
        Parking.requireInOrder(reader, List.of(4));
        parking.awaitHeld(3);

        parking.correctAndRelease(invalid, 1);

        Parking.requireInOrder(reader, Parking.numbers(1, 4));
      }
    }

    @Test
    void should_release_a_busy_aggregate_while_its_writer_continues() throws Exception {
      PIPELINE.create(parking.connector(PRESET));
      UUID invalid = parking.write("outbox_write", "Busy", "a", 1, Parking.INVALID_BYTES);
      faults.append("Busy", "a", 2, 3_000, 10);
      parking.awaitHeld(3_000);
      AtomicInteger written = new AtomicInteger(3_000);

      parking.correctAndRelease(invalid, 1);
      try (Connection service = PIPELINE.service()) {
        Wait.require(
            "the aggregate to be streamed again",
            GENEROUS,
            () -> {
              for (int i = 0; i < 50; i++) {
                String payload = "\"%d x\"".formatted(written.incrementAndGet());
                PIPELINE.writer().append(service, OutboxEvent.of("Busy", "a", "Made", payload));
                service.commit();
              }
              return parking.holds("NOT EXISTS (SELECT FROM outbox_held)");
            });
      }

      try (TopicReader reader = PIPELINE.reader("Busy.events")) {
        Parking.requireInOrder(reader, Parking.numbers(1, written.get()));
      }
    }

    /** {@code PartialUpgradeIT} runs the policy {@code fail} on each earlier schema. */
    @Test
    void should_refuse_parking_where_it_cannot_work() {
      ConnectorFile preset = PIPELINE.packagedConnector();
      assertThat(errors(preset)).isEmpty();

      assertThat(errors(preset.without("producer.override.interceptor.classes")))
          .contains("park", "OutboxInterceptor");
      assertThat(errors(preset.with("transaction.boundary", "interval")))
          .contains("park", "transaction.boundary");
      ConnectorFile renaming =
          preset
              .with("transforms.rename.type", "org.apache.kafka.connect.transforms.RegexRouter")
              .with("transforms.rename.regex", "(.*)")
              .with("transforms.rename.replacement", "new.$1");
      assertThat(errors(renaming.with("transforms", "guard,headers,outbox,rename")))
          .contains("park", "rename");
    }

    @Test
    void should_refuse_to_abandon_held_events_or_to_drop_a_listed_topic_by_omission()
        throws Exception {
      ConnectorFile listing = Parking.listing("orders", parking.connector(PRESET));
      PIPELINE.create(listing);
      parking.awaitListed("orders");
      parking.write("outbox_write", "Abandoned", "a", 1, Parking.INVALID_BYTES);
      parking.awaitHeld(1);

      assertThat(errors(CdcPipeline.failing(listing))).contains("held");
      assertThat(errors(listing.with(CdcPipeline.POLICY, "quarantine"))).contains("held");
      assertThat(errors(PIPELINE.packagedConnector())).contains("explicit.topics", "orders");
      assertThat(errors(faults.polling())).contains("explicit.topics", "orders");
      assertThat(errors(listing.with("transforms.guard.explicit.topics", ""))).isEmpty();
    }

    private static String errors(ConnectorFile connector) {
      return PIPELINE.rest().validate(connector).findParents("errors").stream()
          .filter(key -> !key.path("errors").isEmpty())
          .map(key -> key.path("name").asText() + ": " + key.path("errors"))
          .collect(Collectors.joining());
    }
  }

  @Nested
  @RequiredTool("psql")
  class With_shards {

    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @Test
    void should_park_and_release_in_each_shard() throws Exception {
      Parking parking = new Parking(PIPELINE);
      ShardSet shards = new ShardSet(PIPELINE, 2);
      shards.replaceTheOnlyRelay();
      PIPELINE
          .stack()
          .broker()
          .createTopic("Sharded.events", 1, Map.of("max.message.bytes", "20000"));
      shards.createConnectors();
      List<UUID> large = new ArrayList<>();
      for (int n = 1; n <= 8; n++) {
        large.add(parking.write("outbox_write", "Sharded", "a" + n, n, 30_000));
        parking.write("outbox_write", "Sharded", "a" + n, n + 8, 10);
      }
      parking.awaitHeld(16);
      assertThat(PIPELINE.texts("SELECT DISTINCT slot_name FROM outbox_held ORDER BY 1"))
          .isEqualTo(shards.names());

      for (int n = 1; n <= 8; n++) {
        parking.correctAndRelease(large.get(n - 1), n);
      }

      try (TopicReader reader = PIPELINE.reader("Sharded.events")) {
        Parking.requireInOrder(reader, Parking.numbers(1, 16));
      }
    }
  }

  @Nested
  class With_one_client_id_for_all_producers {

    @RegisterExtension
    static final CdcPipeline PIPELINE =
        new CdcPipeline(stack -> stack.workerSetting("producer.client.id", "shared"));

    @Test
    void should_deliver_and_park_beside_another_task() throws Exception {
      Parking parking = new Parking(PIPELINE);
      // With its own expression for the topic, the task predicts no refusal.
      PIPELINE.create(
          parking
              .connector(PRESET)
              .with("transforms.outbox.route.topic.regex", "(?<routedByValue>.+)"));
      PIPELINE.create(
          PIPELINE
              .idleConnector()
              .with(
                  "producer.override.interceptor.classes",
                  "org.outboxconnect.connect.OutboxInterceptor"));
      parking.requireOrderAroundInvalidEvent("Shared", "outbox_write");

      PIPELINE.stack().broker().createTopic("Small.events", 1, Map.of("max.message.bytes", "9000"));
      UUID refused = parking.write("outbox_write", "Small", "a", 1, 30_000);
      parking.write("outbox_write", "Small", "b", 2, 10);

      parking.awaitParked(refused, "RecordTooLargeException");
      try (TopicReader reader = PIPELINE.reader("Small.events")) {
        Parking.requireInOrder(reader, List.of(2));
      }
    }
  }
}
