package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.OvertakenWriter.ADOPTED_TABLE;
import static org.outboxconnect.it.cdc.OvertakenWriter.APPEND_FUNCTION;
import static org.outboxconnect.it.cdc.OvertakenWriter.CLIENT;
import static org.outboxconnect.it.cdc.OvertakenWriter.PLAIN_INSERT;
import static org.outboxconnect.it.cdc.OvertakenWriter.PYTHON;
import static org.outboxconnect.it.cdc.OvertakenWriter.R2DBC;
import static org.outboxconnect.it.cdc.OvertakenWriter.WRITE_FUNCTION;
import static org.outboxconnect.it.cdc.OvertakenWriter.changeAndCommit;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.it.failure.WorkerLog;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.testing.RequiredTool;

/** A transaction appends its event first and commits last. Kafka gets the order of the commits. */
class OvertakingIT {

  private static final int ORDERS = 50;
  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";

  @Nested
  class With_cdc {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @BeforeAll
    static void start() throws SQLException {
      Orders.createTable(PIPELINE);
      PIPELINE.createConnector();
      PIPELINE.awaitStreaming();
      Orders.adoptTable(PIPELINE);
    }

    @Test
    @Tag("ci")
    void should_keep_the_order_when_the_slot_is_dropped() throws Exception {
      requireOrderFromTable(CLIENT);
    }

    @Test
    @Tag("extended")
    void should_keep_the_order_of_sql_r2dbc_and_adopted_tables() throws Exception {
      requireOrderFromTable(WRITE_FUNCTION, APPEND_FUNCTION, PLAIN_INSERT, ADOPTED_TABLE, R2DBC);
    }

    @Test
    @Tag("extended")
    @RequiredTool("python3")
    void should_keep_the_order_of_python() throws Exception {
      assumePsycopg();
      requireOrderFromTable(PYTHON);
    }

    private static void requireOrderFromTable(OvertakenWriter... writers) throws Exception {
      Orders orders = new Orders(PIPELINE);
      PIPELINE.stopConnector();
      for (OvertakenWriter writer : writers) {
        orders.overtake(writer, ORDERS);
      }

      PIPELINE.run(DROP_SLOT);
      resume(PIPELINE);

      orders.requireCommitOrder();
      assertThat(orders.moves()).isEqualTo((long) writers.length * ORDERS);
    }

    @Test
    @Tag("extended")
    void should_keep_the_order_when_a_failover_loses_the_slot() throws Exception {
      Orders orders = new Orders(PIPELINE);
      PIPELINE.stopConnector();
      var standby = PIPELINE.stack().postgres().startStandby();
      orders.overtake(CLIENT, 500);

      SlotFault.failOver(PIPELINE, standby);
      resume(PIPELINE);

      orders.requireCommitOrder();
      assertThat(orders.moves()).isEqualTo(500);
    }

    @Test
    @Tag("extended")
    void should_stream_moved_rows_once() throws Exception {
      requireUndisturbedStream(PIPELINE);
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE_FUNCTION", "APPEND_FUNCTION"})
    @Tag("extended")
    void should_send_a_row_once_that_has_moved_while_the_relay_was_stopped(OvertakenWriter writer)
        throws Exception {
      Orders orders = new Orders(PIPELINE);
      try (Connection slow = PIPELINE.service();
          Connection fast = PIPELINE.service()) {
        orders.commit(fast, "order");
        writer.append(slow, orders.type, "order", "3");
        new Parking(PIPELINE).awaitConfirmation();
        PIPELINE.stopConnector();
        orders.commit(fast, "order");
        changeAndCommit(slow, "order", "3");
        orders.expect("order", "3");
        orders.commit(fast, "order");
      }
      assertThat(
              PIPELINE.texts(
                  "SELECT payload FROM outbox WHERE published_at IS NULL AND first_position < position"))
          .containsExactly("3");

      resume(PIPELINE);

      new Parking(PIPELINE).awaitConfirmation();
      orders.requireCommitOrder();
    }
  }

  @Nested
  @Tag("extended")
  @RequiredTool("psql")
  class With_shards {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @Test
    void should_stream_moved_rows_once() throws Exception {
      Orders.createTable(PIPELINE);
      ShardSet shards = new ShardSet(PIPELINE, 2);
      shards.replaceTheOnlyRelay();
      shards.createConnectors();
      PIPELINE.awaitStreaming(2);

      requireUndisturbedStream(PIPELINE);
    }
  }

  /** Such a publication also carries the update that moves a row. */
  @Nested
  @Tag("extended")
  class With_a_publication_of_all_tables {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @BeforeAll
    static void publishAllTables() throws SQLException {
      Orders.createTable(PIPELINE);
      PIPELINE.run(
          DROP_SLOT,
          "DROP PUBLICATION outbox",
          "CREATE PUBLICATION outbox FOR ALL TABLES",
          "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    }

    @Test
    void should_stream_moved_rows_once() throws Exception {
      PIPELINE.reconfigure(CdcPipeline.confirmingOften(PIPELINE.packagedConnector()));
      PIPELINE.awaitStreaming();

      requireUndisturbedStream(PIPELINE);
    }
  }

  @Nested
  @Tag("extended")
  class Beside_parked_events {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    private final Parking parking = new Parking(PIPELINE);

    @BeforeAll
    static void start() throws SQLException {
      Orders.createTable(PIPELINE);
      PIPELINE.create(new Parking(PIPELINE).connector("outbox-cdc.json"));
      PIPELINE.awaitStreaming();
    }

    /** An order's name says how its two events after the parked one reach the relay. */
    @ParameterizedTest
    @EnumSource(names = {"WRITE_FUNCTION", "APPEND_FUNCTION"})
    void should_release_in_the_order_of_commits_after_a_lost_slot(OvertakenWriter writer)
        throws Exception {
      Orders orders = new Orders(PIPELINE);
      List<String> names = List.of("one by one", "as a backlog", "slot and table", "table");
      List<UUID> parked = new ArrayList<>();
      for (String order : names) {
        parked.add(parking.write("outbox_write", orders.type, order, 0, Parking.INVALID_BYTES));
        orders.expect(order, "\"0 corrected\"", OvertakenWriter.FIRST, OvertakenWriter.LAST);
      }
      parking.awaitHeld(4);

      try (Connection slow = PIPELINE.service();
          Connection fast = PIPELINE.service()) {
        overtakeUntilHeld(writer, slow, fast, orders.type, "one by one", 5);
        changeAndCommit(slow, "one by one", OvertakenWriter.LAST);
        parking.awaitHeld(6);

        PIPELINE.stopConnector();
        writer.write(PIPELINE, orders.type, List.of("as a backlog"));
        PIPELINE.rest().resume(CONNECTOR);
        parking.awaitHeld(8);

        overtakeUntilHeld(writer, slow, fast, orders.type, "slot and table", 9);
        PIPELINE.stopConnector();
        changeAndCommit(slow, "slot and table", OvertakenWriter.LAST);
        writer.write(PIPELINE, orders.type, List.of("table"));
      }
      PIPELINE.run(DROP_SLOT);
      PIPELINE.rest().resume(CONNECTOR);
      parking.awaitHeld(12);
      PIPELINE.awaitStreaming();
      List<String> moved =
          PIPELINE.texts(
              "SELECT aggregate_id FROM outbox WHERE published_at IS NULL AND first_position IS NOT NULL");
      for (UUID id : parked) {
        parking.correctAndRelease(id, 0);
      }

      parking.awaitHeld(0);
      PIPELINE.awaitSettled();
      parking.awaitConfirmation();
      orders.requireCommitOrder();
      assertThat(moved).containsExactlyInAnyOrderElementsOf(names);
    }

    /** Leaves the slow transaction open, and returns when the fast one's event is held. */
    private void overtakeUntilHeld(
        OvertakenWriter writer,
        Connection slow,
        Connection fast,
        String type,
        String order,
        int held)
        throws SQLException {
      writer.append(slow, type, order, OvertakenWriter.LAST);
      writer.append(fast, type, order, OvertakenWriter.FIRST);
      changeAndCommit(fast, order, OvertakenWriter.FIRST);
      parking.awaitHeld(held);
      parking.awaitConfirmation();
    }
  }

  @Nested
  @Tag("extended")
  class With_polling {
    @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

    @BeforeAll
    @SuppressWarnings("try") // the relay works in the background
    static void register() throws Exception {
      Orders.createTable(PIPELINE);
      PIPELINE.run(DROP_SLOT, "GRANT outbox_poller TO " + CdcPipeline.RELAY);
      try (OutboxRelay relay = PIPELINE.embeddedRelay().start()) {
        PIPELINE.awaitStatus("relay = 'polling'");
      }
      Orders.adoptTable(PIPELINE);
    }

    @Test
    void should_keep_the_order_of_sql_r2dbc_and_adopted_tables() throws Exception {
      requireOrder(CLIENT, WRITE_FUNCTION, APPEND_FUNCTION, PLAIN_INSERT, ADOPTED_TABLE, R2DBC);
    }

    @Test
    @RequiredTool("python3")
    void should_keep_the_order_of_python() throws Exception {
      assumePsycopg();
      requireOrder(PYTHON);
    }

    /** Writes a backlog, and then as much again while the relay runs. */
    @SuppressWarnings("try")
    private static void requireOrder(OvertakenWriter... writers) throws Exception {
      Orders orders = new Orders(PIPELINE);
      for (OvertakenWriter writer : writers) {
        orders.overtake(writer, ORDERS);
      }
      long movesOfBacklog = orders.moves();

      try (OutboxRelay relay = PIPELINE.embeddedRelay().start()) {
        PIPELINE.awaitSettled();
        for (OvertakenWriter writer : writers) {
          orders.overtake(writer, ORDERS);
        }
        PIPELINE.awaitSettled();
      }

      orders.requireCommitOrder();
      assertThat(movesOfBacklog).isEqualTo((long) writers.length * ORDERS);
    }
  }

  /** Moves rows while the slots work, and requires that no stream is closed. */
  private static void requireUndisturbedStream(CdcPipeline pipeline) throws Exception {
    Orders orders = new Orders(pipeline);
    Parking parking = new Parking(pipeline);
    WorkerLog log = new WorkerLog(pipeline);
    parking.awaitConfirmation();
    long sessions = log.count("Streaming slot [");

    for (OvertakenWriter writer : List.of(CLIENT, APPEND_FUNCTION, PLAIN_INSERT)) {
      orders.overtake(writer, 200);
    }

    pipeline.awaitSettled();
    parking.awaitConfirmation();
    orders.requireCommitOrder();
    assertThat(orders.moves()).as("moves").isGreaterThan(300);

    assertThat(log.count("Streaming slot [")).as("sessions").isPositive().isEqualTo(sessions);

    assertThat(pipeline.texts("SELECT id FROM outbox_unsettled")).isEmpty();
    assertThat(pipeline.texts("SELECT problem FROM outbox_status")).containsOnlyNulls();
  }

  /** Returns when the backlog is settled, and the slot supplies new events. */
  private static void resume(CdcPipeline pipeline) {
    pipeline.rest().resume(CONNECTOR);
    pipeline.awaitSettled();
    pipeline.awaitStreaming();
  }

  private static void assumePsycopg() throws Exception {
    assumeTrue(
        System.getenv("CI") != null || OvertakenWriter.hasPsycopg(),
        "it needs Debian's python3-psycopg");
  }
}
