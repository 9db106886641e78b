package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.stack.net.TcpProxy;
import org.postgresql.PGConnection;

/** The table supplies each event within a second, whatever keeps the stream from doing so. */
@Tag("extended")
class ObstaclesIT {

  private static final Duration MAX_WAIT = Duration.ofSeconds(1);
  private static final String SLOT = "SELECT confirmed_flush_lsn FROM pg_replication_slots";

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("ci")
  void should_deliver_beside_another_reader_of_the_slot(boolean isExactlyOnce) throws Exception {
    Connection other = otherReader();
    List<String> position = database.texts(SLOT);

    try (DrivenCdcTask task = new DrivenCdcTask(database.parking(), null, isExactlyOnce)) {
      try (other) {
        task.await(0);
        deliverFromTableUntil(task, () -> "slot_stalled".equals(database.status("problem_code")));
        assertThat(database.status("problem")).contains("another process", "from the table");
        assertThat(database.texts(SLOT)).isEqualTo(position);
      }
      awaitSlotSupplying(task);
    }
  }

  /** The creation of a slot waits for the open transaction. */
  @Test
  void should_deliver_while_the_slot_is_missing() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings());
        Connection open = database.connect()) {
      database.awaitStreaming(task);
      CdcDatabase.run(open, "BEGIN", "SELECT pg_current_xact_id()");
      database.dropSlots();

      deliverFromTableUntil(task, () -> "slot_incomplete".equals(database.status("problem_code")));

      CdcDatabase.run(open, "COMMIT");
      awaitSlotSupplying(task);
    }
  }

  /** Up to PostgreSQL 17, a change from a time without the publication ends the stream. */
  @Test
  void should_deliver_while_the_slot_cannot_be_decoded() throws Exception {
    database.close();
    database = new CdcDatabase(17);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.run("DROP PUBLICATION outbox");

      deliverFromTableUntil(
          task,
          () ->
              Files.readString(database.server().logFile())
                  .contains("publication \"outbox\" does not exist"));

      database.run(
          "CREATE PUBLICATION outbox FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')");
      awaitSlotSupplying(task);
    }
  }

  @Test
  void should_deliver_under_exactly_once_while_debezium_needs_long_to_start() throws Exception {
    StreamSockets.port = database.server().port();
    CompletableFuture<Void> started = new CompletableFuture<>();
    StreamSockets.opening = started;

    try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnceThroughSockets())) {
      task.await(0);
      task.pollUntil(() -> started.getNumberOfDependents() > 0);
      Instant end = Instant.now().plusSeconds(12);
      deliverFromTableUntil(task, () -> Instant.now().isAfter(end));

      started.complete(null);
      awaitSlotSupplying(task);
    } finally {
      started.complete(null);
    }
  }

  @Test
  void should_deliver_under_exactly_once_while_the_stream_is_six_seconds_behind() throws Exception {
    try (TcpProxy proxy = TcpProxy.to(database.server().host(), database.server().port());
        WorkerLog log = new WorkerLog()) {
      StreamSockets.port = proxy.port();
      try (DrivenCdcTask task = new DrivenCdcTask(exactlyOnceThroughSockets())) {
        database.requireLiveStream(task);
        proxy.delay(Duration.ofSeconds(6));

        deliverFromTableUntil(task, () -> log.text().contains("it lags"));

        proxy.restore();
        awaitSlotSupplying(task);
      }
    }
  }

  private Map<String, String> exactlyOnceThroughSockets() {
    return database.settings(
        "exactly.once.support", "required", "driver.socketFactory", StreamSockets.class.getName());
  }

  @Test
  void should_deliver_while_the_stream_stands_still_without_an_error() throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      String sender = database.texts("SELECT active_pid FROM pg_replication_slots").get(0);
      signal("STOP", sender);
      try {
        deliverFromTableUntil(task, () -> "slot_stalled".equals(database.status("problem_code")));
      } finally {
        signal("CONT", sender);
      }

      awaitSlotSupplying(task);
    }
  }

  @Test
  void should_deliver_while_the_role_lacks_replication() throws Exception {
    database.run("CREATE ROLE revoked LOGIN REPLICATION PASSWORD 'secret' IN ROLE outbox_relay");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings("database.user", "revoked"))) {
      database.awaitStreaming(task);
      database.revokeReplication("revoked");
      deliverFromTableUntil(
          task, () -> String.valueOf(database.status("problem")).contains("lacks REPLICATION"));
      assertThat(database.status("problem")).contains("from the table");

      database.run("ALTER ROLE revoked REPLICATION");
      awaitSlotSupplying(task);
    }
  }

  @Test
  void should_stop_only_the_outbox_whose_sequence_is_cached() throws Exception {
    database.run("SELECT outbox_create('public', 'second')");
    database.install("SET outbox.table_name = second");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.run("ALTER SEQUENCE outbox_position_seq CACHE 100");
      database.write("outbox_write", 2, 5);
      database.write("second_write", 1, 1);

      task.pollUntil(() -> task.payloads.contains(1));
      assertThat(database.status("problem")).contains("CACHE 1 ");
      assertThat(task.payloads).containsExactly(1);

      database.run("ALTER SEQUENCE outbox_position_seq CACHE 1");
      assertThat(task.await(5)).isEqualTo(range(1, 5));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY",
        "REVOKE SELECT ON outbox FROM outbox_relay",
        "ALTER TABLE outbox_held ENABLE ROW LEVEL SECURITY",
        "REVOKE SELECT ON outbox_unsettled FROM outbox_relay"
      })
  void should_fail_with_the_remedy_if_the_role_may_not_read_every_row(String change)
      throws Exception {
    database.run(change);
    database.write("outbox_write", 1, 5);

    assertThat(CdcValidationIT.errors(database.settings()).get("database.user"))
        .contains("may not read every row");
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThatThrownBy(() -> task.await(1))
          .hasMessageContainingAll("may not read every row", "1_roles.sql", "BYPASSRLS");
    }
    assertThat(database.pending()).isEqualTo(range(1, 5));
  }

  @Test
  @Tag("ci")
  void should_keep_the_order_of_a_transaction_that_is_open_while_the_publication_is_repaired()
      throws Exception {
    String write = "SELECT outbox_write('order', 'a', 'E', '%d')";
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings());
        Connection slow = database.connect()) {
      database.awaitStreaming(task);
      database.run("ALTER PUBLICATION outbox DROP TABLE outbox");
      slow.setAutoCommit(false);
      CdcDatabase.run(slow, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", write.formatted(1));
      database.run("ALTER PUBLICATION outbox ADD TABLE outbox");
      CdcDatabase.run(slow, write.formatted(2));
      task.await(0);
      slow.commit();

      assertThat(task.await(2)).containsExactly(1, 2);
      awaitSlotSupplying(task);
    }
  }

  @Test
  @Tag("ci")
  void should_stream_a_slot_that_becomes_ready_between_the_two_steps_of_a_check() throws Exception {
    // The first step finds the slot incomplete, and the second finds nothing to explain.
    database.run(
        "ALTER FUNCTION outbox_slot_check RENAME TO real_check",
        "CREATE SEQUENCE checks",
        "GRANT USAGE ON checks TO PUBLIC",
        """
        CREATE FUNCTION outbox_slot_check(regclass, text, text, text) RETURNS text LANGUAGE sql
        RETURN CASE nextval('checks') WHEN 1 THEN 'slot_incomplete' ELSE real_check($1, $2, $3, $4) END\
        """);

    assertThat(database.texts("SELECT kind FROM outbox_cdc_check('outbox', 'outbox')"))
        .containsExactly("heartbeat", "outbox");
  }

  /** Writes one event after the other, at least ten, and requires each to arrive in time. */
  private void deliverFromTableUntil(DrivenCdcTask task, Callable<Boolean> hasObstacleShown)
      throws Exception {
    List<Duration> waits = new ArrayList<>();
    task.pollUntil(() -> {
      int payload = waits.size() + 1;
      database.write("outbox_write", payload, payload);
      long start = System.nanoTime();
      task.pollUntil(() -> task.payloads.contains(payload));
      waits.add(Duration.ofNanos(System.nanoTime() - start));
      return payload >= 10 && hasObstacleShown.call();
    });
    System.out.printf("The longest of %d waits was %s%n", waits.size(), Collections.max(waits));
    assertThat(Collections.max(waits)).isLessThan(MAX_WAIT);
    assertThat(task.payloads).isEqualTo(range(1, waits.size()));
    assertThat(task.eventsFromTable()).isEqualTo(waits.size());
  }

  /** Also requires that the stream repeats nothing, and that no obstacle has ended the session. */
  private void awaitSlotSupplying(DrivenCdcTask task) throws Exception {
    database.requireLiveStream(task);
    task.pollUntil(() -> database.status("problem") == null);
    assertThat(task.await(0)).isEqualTo(range(1, task.payloads.size()));
    assertThat(task.count("sessions-opened-total")).isOne();
    assertThat(database.status("possible_gap")).isNull();
  }

  /** Holds the slot, and confirms nothing. */
  private Connection otherReader() throws SQLException {
    CdcConfig config = new CdcConfig(database.settings());
    Connection connection = CdcConnection.connectForReplication(config, config.driverProperties());
    connection
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName("outbox")
        .withSlotOption("proto_version", 1)
        .withSlotOption("publication_names", "outbox")
        .start();
    return connection;
  }

  private static void signal(String name, String pid) throws Exception {
    assertThat(new ProcessBuilder("kill", "-" + name, pid).start().waitFor()).isZero();
  }
}
