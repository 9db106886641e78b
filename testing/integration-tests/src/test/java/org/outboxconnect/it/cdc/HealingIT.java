package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.stack.connect.ConnectorFile;

/** Slots are lost while services write, and no operator acts. */
class HealingIT {

  @Nested
  class WithDefaults {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @BeforeAll
    static void start() {

      PIPELINE.createConnector();
    }

    @Test
    @Tag("ci")
    void should_deliver_within_30_seconds_while_an_open_transaction_delays_the_new_slot()
        throws Exception {
      try (CountingWriters writers = new CountingWriters(PIPELINE, "Open", "write");
          TopicReader reader = PIPELINE.reader("Open.events")) {
        reader.await(10);
        PIPELINE.awaitStreaming();
        try (Connection other = PIPELINE.stack().postgres().connect();
            Statement statement = other.createStatement()) {
          other.setAutoCommit(false);
          statement.execute("SELECT pg_current_xact_id()");

          SlotFault.DROP.cause(PIPELINE);

          writers.awaitSettled(Duration.ofSeconds(30));
          PIPELINE.awaitRow(
              "SELECT 1 FROM pg_stat_activity WHERE query LIKE 'SELECT pg_create_logical%' AND wait_event = 'transactionid'");
          writers.awaitSettled(Duration.ofSeconds(30));
        }
        writers.awaitStreaming(1);
        assertThat(writers.requireAllInOrder(reader)).as("duplicates").isLessThan(100);
        assertThat(PIPELINE.possibleGap()).isEmpty();
      }
    }
  }

  @Nested
  @Tag("extended")
  class WithEveryFault {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(14);

    @BeforeAll
    static void start() {

      PIPELINE.create(quick(PIPELINE));
    }

    @ParameterizedTest
    @EnumSource
    void should_lose_nothing_and_keep_the_order_beside_a_parked_event(SlotFault fault)
        throws Exception {
      requireHealingBesideParkedEvent(PIPELINE, fault, 1);
    }
  }

  @Nested
  @Tag("extended")
  class WithShards {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @BeforeAll
    static void start() throws Exception {

      ShardSet shards = new ShardSet(PIPELINE, 2);
      shards.replaceTheOnlyRelay();
      shards.createConnectors();
    }

    @ParameterizedTest
    @EnumSource
    void should_lose_nothing_and_keep_the_order(SlotFault fault) throws Exception {
      requireHealing(PIPELINE, fault, 2);
    }
  }

  private static ConnectorFile quick(CdcPipeline pipeline) {
    return new Parking(pipeline)
        .connector("outbox-cdc.json")
        .with("retriable.restart.connector.wait.ms", "2000");
  }

  private static void requireHealingBesideParkedEvent(
      CdcPipeline pipeline, SlotFault fault, int slots) throws Exception {
    Parking parking = new Parking(pipeline);
    String type = "Parked" + fault;
    UUID invalid = parking.write("outbox_write", type, "a", 1, Parking.INVALID_BYTES);
    parking.write("outbox_append", type, "a", 2, 10);
    pipeline.awaitRow("SELECT 1 FROM outbox_held HAVING count(*) = 2");

    requireHealing(pipeline, fault, slots);

    parking.write("outbox_write", type, "a", 3, 10);
    pipeline.awaitRow("SELECT 1 FROM outbox_held HAVING count(*) = 3");
    parking.correctAndRelease(invalid, 1);
    try (TopicReader reader = pipeline.reader(type + ".events")) {
      Parking.requireInOrder(reader, List.of(1, 2, 3));
    }
    pipeline.awaitSettled();
  }

  private static void requireHealing(CdcPipeline pipeline, SlotFault fault, int slots)
      throws Exception {
    String type = fault.name();
    try (CountingWriters writers = new CountingWriters(pipeline, type, "write", "append");
        TopicReader reader = pipeline.reader(type + ".events")) {
      reader.await(10);
      pipeline.awaitStreaming(slots);
      fault.cause(pipeline);

      writers.awaitSettled(GENEROUS);
      writers.awaitStreaming(slots);
      writers.requireAllInOrder(reader);
    }
  }
}
