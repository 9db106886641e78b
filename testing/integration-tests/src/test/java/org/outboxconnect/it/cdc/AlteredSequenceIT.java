package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;

/** Somebody restarts or caches the outbox's sequence, so that the positions have no order. */
@Tag("extended")
class AlteredSequenceIT {

  private static final int BACKLOG = 60;
  private static final String SEQUENCE = "ALTER SEQUENCE outbox_position_seq ";
  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";
  private static final String PROBLEM = "SELECT problem_code FROM outbox_status";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private final Orders orders = new Orders(PIPELINE);

  @BeforeAll
  static void createTable() throws SQLException {
    Orders.createTable(PIPELINE);
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
  }

  @AfterEach
  void reset() throws SQLException {
    PIPELINE.removeRelay();
    PIPELINE.run(SEQUENCE + "RESTART CACHE 1");
    PIPELINE.createSlot();
  }

  /** With the larger number, the sequence passes its old value before the relay sees it. */
  @ParameterizedTest
  @ValueSource(ints = {BACKLOG / 2, 3 * BACKLOG})
  void should_keep_the_order_of_the_slot_after_a_restart_during_a_backlog(int eventsAfterRestart)
      throws Exception {
    try (Connection service = PIPELINE.service()) {
      commit(BACKLOG, List.of(service));
      PIPELINE.run("SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
      PIPELINE.createConnector();
      awaitSettledAndStreaming();
      assertThat(PIPELINE.texts("SELECT baseline FROM outbox_baselines"))
          .containsExactly(Integer.toString(BACKLOG));
      PIPELINE.stopConnector();
      commit(BACKLOG, List.of(service));

      PIPELINE.run(SEQUENCE + "RESTART");
      commit(eventsAfterRestart, List.of(service));
      List<String> problems = PIPELINE.texts(PROBLEM);
      PIPELINE.rest().resume(CONNECTOR);

      awaitSettledAndStreaming();
      commit(BACKLOG, List.of(service));
      PIPELINE.awaitSettled();
      new Parking(PIPELINE).awaitConfirmation();
      orders.requireCommitOrder();
      assertThat(problems).containsExactly("sequence_restarted");
      PIPELINE.awaitStatus("problem IS NULL");
    }
  }

  @Test
  void should_keep_the_order_of_the_slot_with_a_cache_also_after_a_lost_slot() throws Exception {
    PIPELINE.run(SEQUENCE + "CACHE 100");
    PIPELINE.createConnector();
    PIPELINE.awaitStreaming();
    try (Connection first = PIPELINE.service();
        Connection second = PIPELINE.service();
        Connection third = PIPELINE.service()) {
      List<Connection> sessions = List.of(first, second, third);
      commit(BACKLOG, sessions);
      PIPELINE.awaitSettled();
      orders.requireCommitOrder();

      PIPELINE.stopConnector();
      Orders unordered = new Orders(PIPELINE);
      for (Connection session : sessions.reversed()) {
        unordered.commit(session, "order");
      }
      PIPELINE.run(DROP_SLOT);
      PIPELINE.rest().resume(CONNECTOR);
      awaitSettledAndStreaming();
      assertThat(unordered.awaitPublished().get("order")).containsExactlyInAnyOrder("1", "2", "3");

      // The sessions still have positions from before the new slot.
      commitOneByOne(sessions);
      PIPELINE.stopConnector();
      commit(BACKLOG, sessions);
      assertThat(PIPELINE.texts("SELECT max(position) <= 300 FROM outbox")).containsExactly("t");
      PIPELINE.rest().resume(CONNECTOR);
      awaitSettledAndStreaming();
    }

    new Parking(PIPELINE).awaitConfirmation();
    orders.requireCommitOrder();
    assertThat(PIPELINE.texts(PROBLEM)).containsExactly("sequence_cached");
  }

  /** Polling has no other source of the order than the positions, so it refuses a cache. */
  @Test
  void should_report_a_cache_under_polling_and_deliver_as_soon_as_it_is_removed() throws Exception {
    PIPELINE.run(DROP_SLOT);
    try (OutboxRelay relay = PIPELINE.embeddedRelay().start();
        Connection first = PIPELINE.service();
        Connection second = PIPELINE.service();
        Connection third = PIPELINE.service()) {
      List<Connection> sessions = List.of(first, second, third);
      PIPELINE.awaitStatus("relay = 'polling'");
      PIPELINE.run(SEQUENCE + "CACHE 100");
      Orders unordered = new Orders(PIPELINE);
      for (int n = 0; n < BACKLOG; n++) {
        unordered.commit(sessions.get(n % sessions.size()), "order");
      }
      Wait.require(
          "the relay to refuse the cache",
          CdcPipeline.GENEROUS,
          () -> String.valueOf(relay.health().problem()).contains("CACHE 1"));
      assertThat(PIPELINE.texts(PROBLEM)).containsExactly("sequence_cached");

      PIPELINE.run(SEQUENCE + "CACHE 1");
      commit(BACKLOG, sessions);

      PIPELINE.awaitSettled();
      assertThat(unordered.awaitPublished().get("order")).hasSizeGreaterThanOrEqualTo(BACKLOG);
      orders.requireCommitOrder();
      PIPELINE.awaitStatus("problem IS NULL");
    }
  }

  /** The sessions take turns, and so do five orders. */
  private void commit(int events, List<Connection> sessions) throws SQLException {
    for (int n = 0; n < events; n++) {
      orders.commit(sessions.get(n % sessions.size()), "order-" + n % 5);
    }
  }

  /** Waits for each event, so that the relay has passed the positions of the earlier sessions. */
  private void commitOneByOne(List<Connection> sessions) throws SQLException {
    for (int round = 0; round < 5; round++) {
      for (Connection session : sessions) {
        orders.commit(session, "single");
        PIPELINE.awaitSettled();
      }
    }
  }

  private static void awaitSettledAndStreaming() {
    PIPELINE.awaitSettled();
    PIPELINE.awaitStreaming();
  }
}
