package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.failure.TimedFlow;
import org.outboxconnect.it.failure.WorkerLog;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;

/**
 * The packaged connector on two workers with Connect's default rebalance delay, under load and
 * beside a parked event. Each test continues where the previous one has ended. {@code
 * TakeoverComparisonIT} measures the delays.
 */
@Tag("extended")
@TestMethodOrder(OrderAnnotation.class)
class StandbyTakeoverIT {

  /** Far below Connect's five minutes, and below PostgreSQL's {@code wal_sender_timeout}. */
  private static final Duration TAKEOVER = Duration.ofSeconds(45);

  /** Longer than the silence after which PostgreSQL ends the reader's connections. */
  private static final Duration STALL = Duration.ofSeconds(13);

  private static final String READER = ConnectorTasks.connectionOf("reader");
  private static final String STANDBY = ConnectorTasks.connectionOf("standby");

  /** A worker's session outlasts the stall of Kafka. Otherwise the worker would stop its tasks. */
  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack ->
          stack
              .postgres(19)
              .workers(2)
              .workersBehindProxies()
              .workerSetting("scheduled.rebalance.max.delay.ms", "300000")
              .workerSetting("session.timeout.ms", "25000"));

  private static final Parking PARKING = new Parking(PIPELINE);

  private static UUID parked;
  private static TimedFlow flow;

  private final ConnectCluster connect = PIPELINE.stack().connect();
  private final ConnectorTasks tasks = new ConnectorTasks(PIPELINE);

  @BeforeAll
  static void parkAnEvent() throws SQLException {
    PIPELINE.stack().broker().createTopic("Parked.events", 1, Map.of("max.message.bytes", "20000"));
    PIPELINE.create(CdcPipeline.withOneTask(PIPELINE.packagedConnector()));
    PIPELINE.awaitStreaming();
    parked = PARKING.write("outbox_write", "Parked", "a", 1, 50_000);
    PARKING.write("outbox_write", "Parked", "a", 2, 10);
    PARKING.awaitHeld(2);
  }

  @AfterAll
  static void stopWriting() {
    if (flow != null) {
      flow.close();
    }
  }

  @Test
  @Order(1)
  void should_keep_one_connection_and_write_nothing_while_it_stands_by() throws Exception {
    String connections =
        "SELECT count(*) FROM pg_stat_activity WHERE usename = '%s'".formatted(CdcPipeline.RELAY);
    PARKING.awaitConfirmation();
    int ofOneTask = Integer.parseInt(PIPELINE.watch(connections).getFirst());

    PIPELINE.reconfigure(PIPELINE.packagedConnector());
    tasks.awaitSpread();
    PIPELINE.awaitStreaming();
    PARKING.awaitConfirmation();

    // Each of the two tasks has a connection for the lock.
    PARKING.await("(%s) = %d".formatted(connections, ofOneTask + 2));
    String writes = "SELECT (pid, (pg_stat_get_backend_wal(pid)).wal_records) " + STANDBY;
    List<String> before = PIPELINE.watch(writes);
    String now = PIPELINE.watch("SELECT now()").getFirst();
    PIPELINE.awaitRow(
        "SELECT 1 %s AND query_start > timestamptz '%s' + '3 s' AND state = 'idle' AND backend_xmin IS NULL"
            .formatted(STANDBY, now));
    assertThat(PIPELINE.watch(writes)).hasSize(1).isEqualTo(before);
  }

  @Test
  @Order(2)
  void should_take_over_again_when_the_killed_worker_has_returned() throws Exception {
    flow = new TimedFlow(PIPELINE, PIPELINE.writer()::appendAll, "order", "order.events");
    // A returning worker gets a task at once only if the group has replaced it as its leader.
    ConnectWorker first = connect.leader();
    tasks.moveReaderTo(first);
    requireTakeover("first kill", first::kill);

    assertThat(connect.leader()).isNotSameAs(first);
    first.start();
    tasks.awaitSpread();
    ConnectWorker second = tasks.readersWorker();
    assertThat(second).isNotSameAs(first);
    requireTakeover("second kill", second::kill);

    assertThat(connect.leader()).isSameAs(first);
    second.start();
    tasks.awaitSpread();
  }

  @Test
  @Order(3)
  void should_take_over_from_a_frozen_worker_whose_task_then_stands_by() throws Exception {
    ConnectWorker frozen = connect.leader();
    tasks.moveReaderTo(frozen);
    try {
      requireTakeover("freeze", frozen::freeze);
    } finally {
      frozen.thaw();
    }

    tasks.awaitSpread();
    flow.awaitArrival(GENEROUS);
    assertThat(tasks.readersWorker()).isNotSameAs(frozen);
  }

  @Test
  @Order(4)
  void should_keep_its_reader_during_a_short_pause() throws Exception {
    ConnectWorker paused = tasks.readersWorker();
    requireNoTakeover(paused::freeze, Duration.ofSeconds(3), paused::thaw);
  }

  @Test
  @Order(5)
  void should_keep_its_reader_while_kafka_stalls() throws Exception {
    TcpProxy kafka = PIPELINE.stack().brokerProxy();
    requireNoTakeover(kafka::stall, STALL, kafka::restore);
  }

  @Test
  @Order(6)
  void should_pause_events_for_at_most_two_seconds_when_the_workers_restart_in_turn()
      throws Exception {
    tasks.moveReaderTo(connect.leader());
    List<Duration> waits = new ArrayList<>();
    for (int restart = 1; restart <= 2; restart++) {
      ConnectWorker worker = tasks.readersWorker();
      waits.add(requireTakeover("restart " + restart, worker::stop));
      worker.start();
      tasks.awaitSpread();
      waits.add(flow.awaitArrival(GENEROUS));
    }

    System.out.printf("[standby] Longest waits after each stop and start: %s%n", waits);
    assertThat(waits)
        .allSatisfy(wait -> assertThat(wait).isLessThanOrEqualTo(Duration.ofSeconds(2)));
  }

  @Test
  @Order(7)
  void should_deliver_while_connect_waits_for_the_killed_worker() throws Exception {
    ConnectWorker leader = connect.leader();
    ConnectWorker follower = connect.worker(connect.worker(0).equals(leader) ? 1 : 0);
    tasks.moveReaderTo(follower);
    WorkerLog log = new WorkerLog(PIPELINE);
    String delay = "with rebalance delay: 300000";
    long delays = log.count(delay);

    requireTakeover("kill of the follower", follower::kill);

    Wait.require("Connect to begin its delay", GENEROUS, () -> log.count(delay) > delays);
    flow.awaitArrival(TAKEOVER);
  }

  @Test
  @Order(8)
  void should_have_lost_and_reordered_nothing_and_release_the_parked_event() throws Exception {
    flow.requireAllInOrder();
    PARKING.awaitConfirmation();

    try (TopicReader reader = PIPELINE.reader("Parked.events")) {
      assertThat(reader.end()).isZero();
      PARKING.awaitHeld(2);
      PARKING.correctAndRelease(parked, 1);
      Parking.requireInOrder(reader, List.of(1, 2));
    }
    PIPELINE.awaitEmpty("outbox");
    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  /** The standby delivers after the fault, and returns to the slot. Returns the longest wait. */
  private Duration requireTakeover(String name, Runnable fault) throws SQLException {
    PIPELINE.awaitStreaming();
    flow.awaitArrival(GENEROUS);
    List<String> standby = PIPELINE.watch("SELECT pid " + STANDBY);
    String sender = PIPELINE.watch("SELECT active_pid FROM pg_replication_slots").getFirst();

    fault.run();

    Duration wait = flow.awaitArrival(TAKEOVER);
    System.out.printf("[standby] Longest wait, %s: %s%n", name, wait);
    assertThat(PIPELINE.watch("SELECT pid " + READER)).hasSize(1).isEqualTo(standby);
    Wait.require(
        "the new reader to stream the slot",
        TAKEOVER,
        () -> PARKING.holds("active_pid <> %s FROM pg_replication_slots".formatted(sender)));
    PIPELINE.awaitStreaming();
    return wait;
  }

  private void requireNoTakeover(Runnable begin, Duration length, Runnable end)
      throws SQLException {
    flow.awaitArrival(GENEROUS);
    List<String> reader = PIPELINE.watch("SELECT pid " + READER);

    begin.run();
    try {
      Wait.until(length, () -> !PIPELINE.watch("SELECT pid " + READER).equals(reader));
    } finally {
      end.run();
    }

    assertThat(flow.awaitArrival(GENEROUS))
        .as("longest wait")
        .isGreaterThan(length.minusSeconds(1));
    assertThat(PIPELINE.watch("SELECT pid " + READER)).hasSize(1).isEqualTo(reader);
  }
}
