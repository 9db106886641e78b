package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.OneTableSetup.TABLE_FILE;
import static org.outboxconnect.it.cdc.OneTableSetup.WRITER;
import static org.outboxconnect.it.cdc.OneTableSetup.file;

import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** No event that is written after a fault of the one-table setup is lost or reordered. */
@Tag("ci")
class OneTableFaultsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private OneTableSetup setup;
  private long offsetLsn;

  @AfterEach
  void remove() {
    if (setup != null) {
      setup.close();
    }
  }

  private void start(int major) throws Exception {
    setup = new OneTableSetup(PIPELINE, major);
    setup.start();
  }

  @Test
  void should_deliver_the_new_events_after_a_restore_from_a_snapshot() throws Exception {
    start(19);
    setup.server.kill();
    Path snapshot = setup.server.copyFiles(true);
    setup.server.start();
    deliverAhead();

    setup.server.kill();
    setup.server.restoreFiles(snapshot);
    setup.server.start();

    assertDeliveryBehindTheOffset();
  }

  @Test
  @Tag("extended")
  void should_deliver_the_new_events_after_a_lagging_standby_is_promoted() throws Exception {
    start(19);
    PostgresServer standby = setup.server.startStandby();
    Wait.require("the standby to have the slot", GENEROUS, () -> hasSynchronizedSlot(standby));
    standby.kill();
    deliverAhead();

    promote(standby, true);

    assertDeliveryBehindTheOffset();
  }

  private boolean hasSynchronizedSlot(PostgresServer standby) throws Exception {
    setup.run("SELECT pg_log_standby_snapshot()");
    try (Connection admin = standby.connect()) {
      String synced = "SELECT FROM pg_replication_slots WHERE synced AND NOT temporary";
      return !Queries.query(admin, synced, row -> true).isEmpty();
    }
  }

  private void promote(PostgresServer stoppedStandby, boolean withSlots) throws Exception {
    setup.server.kill();
    setup.server.restoreFiles(stoppedStandby.copyFiles(withSlots));
    setup.server.start();
    setup.server.promote();
  }

  @Test
  @Tag("extended")
  void should_deliver_the_events_of_a_second_setup_on_a_new_server() throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    setup.server.stop();
    Path empty = setup.server.copyFiles(false);
    setup.server.start();
    setup.start();
    deliverAhead();
    setup.stopConnector();
    PIPELINE.rest().delete(setup.name);

    setup.server.kill();
    setup.server.restoreFiles(empty);
    setup.server.start();
    setup.install();
    PIPELINE.create(setup.connector());

    assertDeliveryBehindTheOffset();
  }

  /** Delivers the event 1, at an LSN that the earlier state of the server is far from. */
  private void deliverAhead() throws Exception {
    setup.writeOtherWal();
    setup.write(1, 1);
    setup.awaitConfirmation();
    assertThat(setup.gap()).as("after a crash that kept the WAL history").isEmpty();
    offsetLsn = setup.offset().get("lsn_commit");
  }

  private void assertDeliveryBehindTheOffset() throws Exception {
    setup.write(2, 101);
    assertThat(setup.endOfWal()).as("the WAL after the new events").isLessThan(offsetLsn);

    setup.assertDeliveredUpTo(101);
    setup.awaitGap();
    assertThat(setup.rows()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 19})
  @Tag("extended")
  void should_send_the_events_that_stayed_after_a_failover_has_lost_the_slot(int major)
      throws Exception {
    start(major);
    PostgresServer standby = setup.server.startStandby();
    standby.kill();
    promote(standby, false);

    assertRepairBesideWriters("slot [outbox] does not exist");

    String notes = "SELECT obj_description(oid, 'pg_publication') FROM pg_publication";
    assertThat(setup.awaitGap().until())
        .as("the connector's gap, which an acknowledgement of the repair's gap must cover")
        .isBeforeOrEqualTo(GapNotes.of(setup.query(notes).get(0)).replacedSlotAt());
  }

  @ParameterizedTest
  @ValueSource(ints = {14, 19})
  @Tag("extended")
  void should_send_the_events_that_stayed_after_the_publication_was_dropped(int major)
      throws Exception {
    start(major);
    setup.run("DROP PUBLICATION outbox");

    assertRepairBesideWriters("publication [outbox]");
  }

  @Test
  @Tag("extended")
  void should_send_the_events_that_stayed_while_a_lost_slot_had_turned_decoding_off()
      throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    setup.run("ALTER SYSTEM SET wal_level = replica");
    setup.server.stop();
    setup.server.start();
    setup.start();
    setup.stopConnector();
    setup.run("SELECT pg_drop_replication_slot('outbox')");
    Wait.require(
        "decoding to go off",
        GENEROUS,
        () -> setup.query("SHOW effective_wal_level").contains("replica"));
    PIPELINE.rest().resume(setup.name);

    assertRepairBesideWriters("slot [outbox] does not exist");
  }

  /** Nobody touches the connector, which has failed for this reason. */
  private void assertRepairBesideWriters(String reason) throws Exception {
    try (PlainWriters writers =
        new PlainWriters(
            PIPELINE,
            setup::service,
            (connection, aggregate, number) -> {
              WRITER.append(
                  connection, OutboxEvent.of(setup.name + "b", "" + aggregate, "Set", "" + number));
              Queries.execute(connection, "SELECT pg_sleep(0.01)");
              connection.commit();
            })) {
      assertThat(setup.awaitFailure()).contains(reason, OneTable.REPAIR);
      assertThat(setup.rows()).isPositive();

      setup.repair();

      writers.finishAndVerify(setup.name + "b.events");
    }
    assertThat(setup.rows()).isZero();
  }

  @Test
  @Tag("extended")
  void should_send_the_events_of_a_second_table_that_a_migration_has_recreated() throws Exception {
    start(19);
    String create = "CREATE TABLE billing (LIKE outbox INCLUDING ALL)";
    String grant = "GRANT INSERT, DELETE, SELECT (id) ON billing TO my_service";
    String[] repair = {"SET outbox.table_name = 'billing'", file(OneTable.REPAIR)};
    OutboxWriter billing = OutboxWriter.builder().oneTable().table("billing").build();
    setup.run(create, grant);
    setup.run(repair);
    setup.write(billing, 1, 10);

    setup.run("DROP TABLE billing", create, grant);
    setup.write(billing, 11, 100);
    assertThat(setup.query("SELECT count(*) FROM billing")).containsExactly("90");
    setup.run(repair);
    setup.write(billing, 101, 110);

    setup.assertDeliveredUpTo(110);
    assertThat(setup.query("SELECT count(*) FROM billing")).containsExactly("0");
  }

  @Test
  @Tag("extended")
  void should_let_nothing_overtake_a_record_that_its_topic_refuses() throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    PIPELINE.stack().broker().createTopic(setup.topic, 1, Map.of("max.message.bytes", "100000"));
    setup.install();
    OutboxEvent large = OutboxEvent.of(setup.name, "key", "Large", '"' + "x".repeat(200_000) + '"');
    setup.write(1, 1);
    setup.write(WRITER, large);
    setup.write(3, 5);

    PIPELINE.rest().create(setup.connector());
    assertThat(setup.awaitFailure()).contains(large.id().toString(), "raise max.message.bytes");
    raiseLimit(setup.topic);
    PIPELINE.rest().restartTask(setup.name, 0);

    try (TopicReader reader = PIPELINE.reader(setup.topic)) {
      assertThat(reader.awaitText("5").stream().map(TopicReader::value).distinct())
          .extracting(value -> value.length() > 1 ? "large" : value)
          .containsExactly("1", "large", "3", "4", "5");
    }
  }

  private static void raiseLimit(String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    ConfigEntry limit = new ConfigEntry("max.message.bytes", "1000000");
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      admin
          .incrementalAlterConfigs(
              Map.of(resource, List.of(new AlterConfigOp(limit, AlterConfigOp.OpType.SET))))
          .all()
          .get();
      Wait.require(
          "the new limit",
          GENEROUS,
          () ->
              admin
                  .describeConfigs(List.of(resource))
                  .all()
                  .get()
                  .get(resource)
                  .get(limit.name())
                  .value()
                  .equals(limit.value()));
    }
  }

  @Test
  @Tag("extended")
  void should_reconnect_beside_a_table_whose_definition_debezium_cannot_read() throws Exception {
    start(19);
    createUnreadableTable();

    assertThat(
            setup.query("SELECT pg_terminate_backend(active_pid, 10000) FROM pg_replication_slots"))
        .containsExactly("t");
    setup.write(1, 10);

    setup.assertDeliveredUpTo(10);
    setup.awaitConfirmation();
    assertThat(setup.gap()).isEmpty();
  }

  private void createUnreadableTable() throws Exception {
    setup.run(
        "CREATE TABLE visits (customer int NOT NULL, at timestamp NOT NULL)",
        "CREATE UNIQUE INDEX ON visits (customer, (at::date))");
  }

  @Test
  @Tag("extended")
  void should_run_with_debeziums_class_and_take_over_from_it_without_a_gap() throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    setup.install();
    createUnreadableTable();
    PIPELINE.create(setup.connector("outbox-one-table-debezium.json"));
    setup.write(0, 10);
    setup.awaitConfirmation();
    setup.write(11, 20);

    PIPELINE.rest().put(setup.connector());
    setup.write(21, 30);

    setup.assertDeliveredUpTo(30);
    Wait.require("an offset of ours", GENEROUS, () -> setup.offset().containsKey("outbox_session"));
    assertThat(setup.gap()).isEmpty();
  }

  @Test
  @Tag("extended")
  void should_keep_the_table_empty_and_repeat_nothing_across_a_restart() throws Exception {
    start(19);
    setup.write(1, 10);
    setup.assertDeliveredUpTo(10);

    setup.stopConnector();
    setup.write(11, 20);
    assertThat(setup.rows()).isZero();
    PIPELINE.rest().resume(setup.name);

    try (TopicReader reader = PIPELINE.reader(setup.topic)) {
      assertThat(reader.awaitText("20")).hasSize(21);
    }
    setup.awaitConfirmation();
    assertThat(setup.gap()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_lsn())",
        "SELECT pg_drop_replication_slot('outbox'), pg_create_logical_replication_slot('outbox', 'pgoutput')"
      })
  @Tag("extended")
  void should_keep_a_possible_gap_until_it_is_acknowledged(String fault) throws Exception {
    start(19);
    setup.stopConnector();
    Instant beforeLoss = Instant.now();
    setup.write(-5, -1);
    Instant afterLoss = Instant.now();
    setup.run(fault);
    setup.write(1, 10);

    PIPELINE.rest().resume(setup.name);

    setup.assertDeliveredUpTo(10);
    PossibleGap gap = setup.awaitGap();
    assertThat(gap.from()).isBefore(beforeLoss);
    assertThat(gap.until()).isAfter(afterLoss);
    PIPELINE.rest().restartTask(setup.name, 0);
    setup.awaitConfirmation();
    assertThat(setup.gap()).contains(gap);

    setup.run("SET outbox.gap_until = '%s';".formatted(gap.until()) + file(OneTable.ACKNOWLEDGE));
    Wait.require("the gap to be forgotten", GENEROUS, () -> setup.gap().isEmpty());
  }

  @Test
  @Tag("extended")
  void should_refuse_a_setup_that_cannot_deliver_and_name_the_remedy() throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    setup.run(file(TABLE_FILE));
    assertThat(errors()).contains("slot [outbox] does not exist", OneTable.REPAIR);
    assertThat(setup.query("SELECT 1 FROM pg_replication_slots")).isEmpty();
    setup.repair();
    assertThat(errors()).isEmpty();

    Map.of(
            "exactly.once.support=required", "sends again",
            "transforms.guard.on.violation=park", "no table in which to store",
            "publication.name=other", "publication [other] does not exist",
            "table.include.list=public.other", "leaves out the outbox [public.outbox]")
        .forEach((setting, reason) -> {
          String[] parts = setting.split("=", 2);
          assertThat(
                  PIPELINE
                      .rest()
                      .validate(setup.connector().with(parts[0], parts[1]))
                      .findValues("errors")
                      .toString())
              .contains(reason);
        });

    setup.run("ALTER PUBLICATION outbox SET TABLE outbox (id, aggregate_type, aggregate_id)");
    assertThat(errors()).contains("lacks the columns [event_type, payload, headers]");
    setup.run("ALTER PUBLICATION outbox SET TABLE outbox WHERE (aggregate_type = 'order')");
    assertThat(errors()).contains("has a row filter");
    setup.run("ALTER PUBLICATION outbox DROP TABLE outbox");
    assertThat(errors()).contains("lists no outbox table", OneTable.REPAIR);
    setup.repair();
    assertThat(errors()).isEmpty();
  }

  private String errors() {
    StringBuilder errors = new StringBuilder();
    PIPELINE
        .rest()
        .validate(setup.connector())
        .findValues("errors")
        .forEach(list -> list.forEach(errors::append));
    return errors.toString();
  }

  @Test
  @Tag("extended")
  void should_carry_binary_payloads_and_tombstones_or_fail() throws Exception {
    setup = new OneTableSetup(PIPELINE, 19);
    setup.install();
    byte[] bytes = {0, -1, 2, -128};
    setup.write(0, 0);
    setup.write(WRITER, event().payloadBytes(bytes, "application/avro").build());
    setup.write(WRITER, event().tombstone().build());

    PIPELINE.rest().create(setup.connector("outbox-one-table-debezium.json"));
    assertThat(setup.awaitFailure()).contains("cannot carry");
    PIPELINE.rest().put(setup.connector());

    try (TopicReader reader = PIPELINE.reader(setup.topic)) {
      setup.awaitConfirmation();
      assertThat(
              reader.await((int) reader.end()).stream()
                  .map(record -> record.value())
                  .dropWhile(value -> value.length == 1))
          .containsExactly(bytes, null);
    }
    assertThat(setup.gap()).isEmpty();
  }

  private OutboxEvent.Builder event() {
    return OutboxEvent.builder().aggregateType(setup.name).aggregateId("key").eventType("Stored");
  }
}
