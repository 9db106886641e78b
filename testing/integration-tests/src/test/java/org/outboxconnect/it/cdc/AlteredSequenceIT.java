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
import org.outboxconnect.it.failure.WorkerLog;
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
  void should_report_a_restart_during_a_backlog_and_send_each_event_once(int eventsAfterRestart)
      throws Exception {
    try (Connection service = PIPELINE.service()) {
      commit(BACKLOG, List.of(service));
      PIPELINE.createConnector();
      awaitSettledAndStreaming();

      PIPELINE.stopConnector();
      commit(BACKLOG, List.of(service));
      PIPELINE.run(SEQUENCE + "RESTART");
      Orders later = new Orders(PIPELINE);
      for (int n = 0; n < eventsAfterRestart; n++) {
        later.commit(service, "order");
      }
      assertThat(PIPELINE.texts(PROBLEM)).containsExactly("sequence_restarted");
      PIPELINE.rest().resume(CONNECTOR);
      awaitSettledAndStreaming();
      commit(BACKLOG, List.of(service));
      PIPELINE.awaitSettled();

      orders.requireCommitOrder();
      later.requireCommitOrder();
      PIPELINE.awaitStatus("problem IS NULL");
    }
  }

  @Test
  void should_send_nothing_with_a_cache_and_deliver_as_soon_as_it_is_removed() throws Exception {
    PIPELINE.createConnector();
    PIPELINE.awaitStreaming();
    try (Connection first = PIPELINE.service();
        Connection second = PIPELINE.service();
        Connection third = PIPELINE.service()) {
      List<Connection> sessions = List.of(first, second, third);
      PIPELINE.run(SEQUENCE + "CACHE 100");
      Orders unordered = new Orders(PIPELINE);
      for (Connection session : sessions) {
        unordered.commit(session, "order");
      }
      WorkerLog log = new WorkerLog(PIPELINE);
      Wait.require(
          "the relay to refuse the cache",
          CdcPipeline.GENEROUS,
          () -> log.count("wait, because its sequence") > 0);
      assertThat(PIPELINE.texts(PROBLEM)).containsExactly("sequence_cached");
      assertThat(PIPELINE.texts("SELECT id FROM outbox")).hasSize(3);

      PIPELINE.run(SEQUENCE + "CACHE 1");
      commit(BACKLOG, sessions);
      PIPELINE.awaitSettled();

      assertThat(unordered.awaitPublished().get("order")).containsExactlyInAnyOrder("1", "2", "3");
      orders.requireCommitOrder();
      PIPELINE.awaitStatus("problem IS NULL");
    }
  }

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

  private static void awaitSettledAndStreaming() {
    PIPELINE.awaitSettled();
    PIPELINE.awaitStreaming();
  }
}
