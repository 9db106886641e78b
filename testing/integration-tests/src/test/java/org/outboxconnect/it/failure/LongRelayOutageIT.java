package org.outboxconnect.it.failure;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.SpillCommand;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.polling.Tools;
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

  /** When each event was written; its index is its payload. */
  private final List<Instant> written = new CopyOnWriteArrayList<>();

  private String type;
  private PostgresServer standby;
  private Instant outage;
  private volatile boolean isWriting = true;

  @Test
  @Tag("ci")
  void should_lose_nothing_without_a_worker_when_every_event_is_copied() throws Exception {
    copyEveryEvent(Stopped.WORKER);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"KAFKA", "STANDBY"})
  void should_lose_nothing_when_every_event_is_copied(Stopped stopped) throws Exception {
    copyEveryEvent(stopped);
  }

  private void copyEveryEvent(Stopped stopped) throws Exception {
    assertThat(missingAfter(stopped, "0s", this::loseSlot)).isEmpty();
    assertThat(gap()).isEmpty();
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void should_lose_nothing_when_spill_is_scheduled(Stopped stopped) throws Exception {
    Incident spilled =
        () -> {
          flood.run(this::spillUnlessLost);
          assertThat(flood.walStatus().equals("lost")).isEqualTo(stopped == Stopped.STANDBY);
        };

    assertThat(missingAfter(stopped, "default", spilled)).isEmpty();
    assertThat(gap()).isEmpty();
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void should_lose_only_the_first_35_seconds_by_default_and_report_them(Stopped stopped)
      throws Exception {
    Incident late =
        () -> {
          await("SELECT count(*) > 100 FROM outbox_copies");
          loseSlot();
        };

    List<Instant> missing = missingAfter(stopped, "default", late);

    Matcher period = Pattern.compile("between (\\S+) and (\\S+)\\)").matcher(gap());
    assertThat(period.find()).as(gap()).isTrue();
    Instant end = Instant.parse(period.group(2));
    assertThat(end).isBefore(outage.plusSeconds(35));
    assertThat(missing)
        .allSatisfy(time -> assertThat(time).isBetween(Instant.parse(period.group(1)), end));
    // A worker without a broker may still have them in memory.
    assertThat(missing.isEmpty() && stopped != Stopped.KAFKA).isFalse();
  }

  private interface Incident {
    void run() throws Exception;
  }

  /** Returns when the missing events were written, after checking the order of the others. */
  private List<Instant> missingAfter(Stopped stopped, String copyAfter, Incident incident)
      throws Exception {
    type = "%s-%s-%d".formatted(stopped, copyAfter, System.nanoTime());
    PIPELINE.stack().broker().createTopic(type + ".events", 1);
    PIPELINE.reconfigure(
        PIPELINE
            .packagedConnector("outbox-cdc-wal-message.json")
            .with("heartbeat.interval.ms", "1000"));
    outboxctl("install --yes --copy-after " + copyAfter);
    if (stopped == Stopped.STANDBY) {
      standby = PIPELINE.stack().postgres().startStandby();
      PIPELINE.stack().postgres().holdFailoverSlotsFor(standby);
    }
    String start = PIPELINE.texts("SELECT now()").get(0);
    await(
        "SELECT acknowledged_at > greatest('%s', enabled_at) FROM outbox_copying".formatted(start));
    PIPELINE.run("SELECT outbox_clear_gap()");
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(this::write, work -> new Thread(work).start());
    try {
      Wait.require("some events", GENEROUS, () -> written.size() > 20);
      stop(stopped);
      outage = Instant.now();
      incident.run();
      if (stopped == Stopped.STANDBY) {
        PIPELINE.stack().postgres().set("synchronized_standby_slots", "");
        standby.close();
        PIPELINE.run(
            "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_type = 'physical'");
      }
      if (flood.walStatus().equals("lost")) {
        outboxctl("recover --yes");
      }
      start(stopped);
      await(
          "SELECT NOT EXISTS (SELECT FROM outbox_fallback) AND NOT EXISTS (SELECT FROM outbox_held)");
    } finally {
      isWriting = false;
      writer.join();
    }
    List<Instant> missing = missing();
    Wait.require(
        "the copies to be deleted",
        GENEROUS,
        () ->
            PIPELINE
                .watch("SELECT 1 FROM pg_log_standby_snapshot(), outbox_copies LIMIT 1")
                .isEmpty());
    return missing;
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
        int number = written.size();
        Instant now = Instant.now();
        statement.execute(
            "SELECT outbox_%s('%s', 'k%d', 'Made', '%d')"
                .formatted(number % 3 == 0 ? "emit" : "write", type, number % KEYS, number));
        written.add(now);
        statement.execute("SELECT pg_sleep(0.02)");
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private void loseSlot() throws Exception {
    flood.run(() -> {});
    assertThat(flood.walStatus()).isEqualTo("lost");
  }

  private void spillUnlessLost() throws Exception {
    if (!flood.walStatus().equals("lost")) {
      try (SpillCommand command = SpillCommand.start(PIPELINE, "--above auto --wait 1s")) {
        command.finish(0);
      }
    }
  }

  private List<Instant> missing() throws SQLException {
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
      List<Instant> missing =
          IntStream.range(0, written.size())
              .filter(n -> !arrived.contains(n))
              .mapToObj(written::get)
              .toList();
      System.out.printf(
          "[outage] %s: %d written, %d missing, the last after %s; %s%n",
          type,
          written.size(),
          missing.size(),
          missing.isEmpty() ? "-" : Duration.between(outage, missing.get(missing.size() - 1)),
          gap());
      return missing;
    }
  }

  private static String gap() throws SQLException {
    return PIPELINE.texts("SELECT concat(possible_gap) FROM outbox_status").get(0);
  }

  private static void await(String query) {
    Wait.require(query, GENEROUS.multipliedBy(2), () -> PIPELINE.watch(query).contains("t"));
  }

  private static void outboxctl(String arguments) throws Exception {
    PostgresServer server = PIPELINE.stack().postgres();
    Tools.run(
        0,
        Tools.OUTBOXCTL,
        "%s --url postgres://%s:%s@%s:%d/shop"
            .formatted(arguments, server.user(), server.password(), server.host(), server.port()));
  }
}
