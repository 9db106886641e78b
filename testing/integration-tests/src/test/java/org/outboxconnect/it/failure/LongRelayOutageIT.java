package org.outboxconnect.it.failure;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.SpillCommand;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Writers continue during an outage that writes more WAL than the slot may retain. */
class LongRelayOutageIT {

  private static final int KEYS = 5;

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  enum Stopped {
    KAFKA,
    WORKER,
    STANDBY
  }

  private final WalFlood flood = new WalFlood(PIPELINE, 64, 112);

  /** How many events have been written. The payload of each is its number. */
  private final AtomicInteger written = new AtomicInteger();

  private String type;
  private PostgresServer standby;
  private volatile boolean isWriting = true;

  @Test
  @Tag("ci")
  void should_lose_nothing_when_the_slot_is_invalidated_without_a_worker() throws Exception {
    survive(Stopped.WORKER, this::loseSlot);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"KAFKA", "STANDBY"})
  void should_lose_nothing_when_the_slot_is_invalidated(Stopped stopped) throws Exception {
    survive(stopped, this::loseSlot);
  }

  /** {@link SpillFaultsIT} has the outage of Kafka. */
  @Test
  @Tag("extended")
  void should_lose_nothing_when_a_scheduled_spill_drops_the_slot() throws Exception {
    survive(
        Stopped.WORKER,
        () -> {
          flood.run(() -> SpillCommand.run(PIPELINE, 0, "--above auto --wait 1s"));
          assertThat(flood.walStatus()).isEmpty();
        });
  }

  private interface Incident {
    void run() throws Exception;
  }

  private void survive(Stopped stopped, Incident incident) throws Exception {
    type = "%s-%d".formatted(stopped, System.nanoTime());
    PIPELINE.stack().broker().createTopic(type + ".events", 1);
    PIPELINE.reconfigure(PIPELINE.packagedConnector());
    PIPELINE.awaitStreaming();
    if (stopped == Stopped.STANDBY) {
      standby = PIPELINE.stack().postgres().startStandby();
      PIPELINE.stack().postgres().holdFailoverSlotsFor(standby);
    }

    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(this::write, work -> new Thread(work).start());
    try {
      Wait.require("some events", GENEROUS, () -> written.get() > 20);
      stop(stopped);

      incident.run();
      if (stopped == Stopped.STANDBY) {
        PIPELINE.stack().postgres().set("synchronized_standby_slots", "");
        standby.close();
        PIPELINE.run(
            "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_type = 'physical'");
      }
      start(stopped);
      PIPELINE.awaitStreaming();
    } finally {
      isWriting = false;
      writer.join();
    }
    requireAllInOrder();
    PIPELINE.awaitEmpty("outbox");
    assertThat(PIPELINE.possibleGap()).isEmpty();
  }

  private void stop(Stopped stopped) {
    switch (stopped) {
      case KAFKA -> PIPELINE.stack().broker().kill();
      case WORKER -> PIPELINE.stack().connect().worker(0).kill();
      case STANDBY -> standby.kill();
    }
  }

  private static void start(Stopped stopped) {
    switch (stopped) {
      case KAFKA -> PIPELINE.stack().broker().start();
      case WORKER -> PIPELINE.stack().connect().worker(0).start();
      case STANDBY -> {} // its own slot is lost too
    }
  }

  private void write() {
    try (Connection service = PIPELINE.service();
        Statement statement = service.createStatement()) {
      service.setAutoCommit(true);
      while (isWriting) {
        int number = written.get();
        statement.execute(
            "SELECT outbox_write('%s', 'k%d', 'Made', '%d')"
                .formatted(type, number % KEYS, number));
        written.incrementAndGet();
        statement.execute("SELECT pg_sleep(0.02)");
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A running connector may replace the slot at once, so only the server's log is sure to tell. */
  private void loseSlot() throws Exception {
    Path log = PIPELINE.stack().postgres().logFile();
    String invalidation = "invalidating obsolete replication slot \"outbox\"";
    long before = WorkerLog.count(log, invalidation);
    flood.run(() -> {});
    assertThat(WorkerLog.count(log, invalidation)).isGreaterThan(before);
  }

  private void requireAllInOrder() throws SQLException {
    PIPELINE.run("SELECT outbox_write('%s', 'last', 'Made', '-1')".formatted(type));
    try (TopicReader topic = PIPELINE.reader(type + ".events")) {
      Set<Integer> arrived = new HashSet<>();
      List<Integer> firsts =
          topic.awaitKey("last").stream()
              .map(record -> Integer.parseInt(TopicReader.value(record)))
              .filter(number -> number >= 0 && arrived.add(number))
              .toList();
      assertThat(firsts.stream().collect(groupingBy(number -> number % KEYS)).values())
          .allSatisfy(ofKey -> assertThat(ofKey).isSorted());
      assertThat(firsts).hasSize(written.get());
    }
  }
}
