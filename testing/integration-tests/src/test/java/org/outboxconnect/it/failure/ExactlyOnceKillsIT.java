package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.Orders;
import org.outboxconnect.it.cdc.OvertakenWriter;
import org.outboxconnect.it.cdc.Parking;
import org.outboxconnect.it.cdc.TopicFaults;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.Wait;

/**
 * The exactly-once configuration under SIGKILL of its worker: what a killed transaction left on the
 * topic is read by a consumer that doesn't ask for committed records only, and by no other.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ExactlyOnceKillsIT {

  private static final int PER_SECOND = 1_500;
  private static final int BETWEEN_KILLS = 1_000; // events

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(builder ->
          builder.furtherWorkerProperties(
              CdcPipeline.root().resolve("connector-configs/worker-exactly-once.properties")));

  @Test
  @Tag("ci")
  void should_show_no_duplicate_to_readers_of_committed_records_when_the_worker_is_killed()
      throws Exception {
    killAndRead("Few", 1, 12, 1); // seven of ten hit
  }

  /** Here, because this class has an exactly-once worker. It fails a task at each refusal. */
  @Test
  @Tag("ci")
  void should_park_an_oversized_event_when_polling_and_name_it_with_cdc() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    try {
      faults.requireOrderAroundOversizedEvent(
          PIPELINE.packagedConnector("outbox-cdc-exactly-once.json"));
      PIPELINE.awaitStatus(
          "publish_errors = 2 AND (SELECT max(acknowledged) FROM outbox_heartbeat) > last_publish_error_at");
    } finally {
      faults.removeRelays();
    }
  }

  @Test
  @Tag("ci")
  void should_park_and_release_in_order_with_cdc() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    try {
      Parking parking = new Parking(PIPELINE);
      PIPELINE.create(parking.connector("outbox-cdc-exactly-once.json"));
      parking.requireOrderAroundInvalidEvent("Once", "outbox_write");
    } finally {
      faults.removeRelays();
    }
  }

  /** The task learns from the worker's first commit that it has to record each event. */
  @Test
  @Tag("extended")
  void should_number_each_event_although_the_connector_has_no_interceptor() throws Exception {
    TopicFaults faults = new TopicFaults(PIPELINE);
    try {
      PIPELINE.run(
          "SELECT outbox_write('Numbered', 'a', 'Made', to_jsonb(n)) FROM generate_series(1, 100) AS n");
      PIPELINE.create(
          CdcPipeline.withOneTask(PIPELINE.packagedConnector("outbox-cdc-no-overrides.json")));
      PIPELINE.awaitSettled();

      assertThat(PIPELINE.texts("SELECT last_number >= 100 FROM outbox_runs")).containsExactly("t");
    } finally {
      faults.removeRelays();
    }
  }

  /** Row locks keep the delivered rows pending, so the next task finds them in the table. */
  @Test
  @Tag("extended")
  void should_repeat_no_moved_row_when_the_task_restarts() throws Exception {
    PIPELINE.removeRelay();
    PIPELINE.createSlot();
    Orders.createTable(PIPELINE);
    Orders orders = new Orders(PIPELINE);
    WorkerLog log = new WorkerLog(PIPELINE);
    try {
      PIPELINE.create(PIPELINE.packagedConnector("outbox-cdc-exactly-once.json"));
      PIPELINE.awaitStreaming();
      PIPELINE.stopConnector();
      orders.overtake(OvertakenWriter.CLIENT, 50);
      orders.overtake(OvertakenWriter.APPEND_FUNCTION, 50);
      assertThat(orders.moves()).isEqualTo(100);
      try (Connection locker = PIPELINE.superuser();
          Statement statement = locker.createStatement()) {
        locker.setAutoCommit(false);
        statement.execute("SELECT FROM outbox FOR UPDATE");
        PIPELINE.rest().resume(CdcPipeline.CONNECTOR);
        orders.awaitPublished();
        restartTaskDuringMoves(orders, log);
      }
      restartTaskDuringMoves(orders, log);

      PIPELINE.awaitSettled();
      PIPELINE.awaitEmpty("outbox_unsettled");
      orders.requireCommitOrder();
    } finally {
      PIPELINE.removeRelay();
      PIPELINE.createSlot();
    }
  }

  private static void restartTaskDuringMoves(Orders orders, WorkerLog log) throws Exception {
    long starts = log.count(WorkerLog.TASK_STARTED);
    orders.overtake(OvertakenWriter.CLIENT, 50);
    PIPELINE.rest().restartTask(CdcPipeline.CONNECTOR, 0);
    log.await(WorkerLog.TASK_STARTED, starts + 1);
    orders.overtake(OvertakenWriter.CLIENT, 50);
    orders.awaitPublished();
  }

  @Test
  @Tag("soak")
  void should_show_no_duplicate_to_readers_of_committed_records_when_the_worker_is_killed_20_times()
      throws Exception {
    killAndRead("Many", 20, 20, 10);
  }

  /**
   * Kills at least so often, and until so many kills have left uncommitted records, which says that
   * they hit; but not more often than the most.
   */
  private static void killAndRead(String type, int least, int most, int hitsNeeded)
      throws Exception {
    PIPELINE.removeRelay();
    PIPELINE.createSlot();
    String topic = type + ".events";
    PIPELINE.stack().broker().createTopic(topic, 1);
    PIPELINE.create(PIPELINE.packagedConnector("outbox-cdc-exactly-once.json"));
    String servers = PIPELINE.stack().broker().bootstrapServers();
    try (IsolatedReader uncommitted = IsolatedReader.start(servers, topic, "read_uncommitted");
        IsolatedReader committed = IsolatedReader.start(servers, topic, "read_committed");
        SteadyWriter writer = SteadyWriter.start(PIPELINE.service(), type, PER_SECOND)) {
      int hits = 0;
      int kills = 0;
      while (kills < least || (hits < hitsNeeded && kills < most)) {
        hits += leavesUncommitted(writer, uncommitted, committed) ? 1 : 0;
        kills++;
      }
      double rate = writer.rate();
      List<UUID> written = writer.stop();
      awaitAll(committed, written);
      Wait.require(
          "the reader of uncommitted records",
          CdcPipeline.GENEROUS,
          () -> uncommitted.position() >= committed.position());

      System.out.printf(
          "exactly once: %d kills, %d left uncommitted records; %d events written, %.0f per second,"
              + " %d records committed, %d there%n",
          kills, hits, written.size(), rate, committed.count(), uncommitted.count());
      assertThat(ids(committed)).containsExactlyElementsOf(written);
      assertThat(hits).isGreaterThanOrEqualTo(hitsNeeded);
      // The control: without read_committed there are duplicates.
      assertThat(uncommitted.count()).isGreaterThan(new HashSet<>(ids(uncommitted)).size());
    }
  }

  /** Kills the worker in the middle of a transaction and starts it again. */
  private static boolean leavesUncommitted(
      SteadyWriter writer, IsolatedReader uncommitted, IsolatedReader committed) {
    int before = committed.count();
    long start = committed.position();
    Wait.require(
        "an open transaction",
        CdcPipeline.GENEROUS,
        () ->
            committed.healthy()
                && uncommitted.healthy()
                && committed.count() >= before + BETWEEN_KILLS
                && uncommitted.position() > committed.position());
    ConnectWorker worker = PIPELINE.stack().connect().worker(0);
    worker.kill();
    assertThat(worker.alive()).isFalse();
    long end = uncommitted.position();
    writer.pauseDuring(worker::start); // leaves the CPU to the worker
    Wait.require(
        "the end of the killed transaction",
        Duration.ofMinutes(2),
        () -> committed.position() > end);
    Set<Long> shown =
        committed.records().stream().map(Seen::offset).collect(Collectors.toUnmodifiableSet());
    return uncommitted.records().stream()
        .map(Seen::offset)
        .anyMatch(offset -> offset >= start && offset < end && !shown.contains(offset));
  }

  private static void awaitAll(IsolatedReader committed, List<UUID> written) {
    Wait.require(
        "%d events".formatted(written.size()),
        CdcPipeline.GENEROUS,
        () -> committed.count() >= written.size());
  }

  private static List<UUID> ids(IsolatedReader reader) {
    return reader.records().stream().map(Seen::id).toList();
  }
}
