package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.monitor.WatchedOutbox.MODES;
import static org.outboxconnect.it.monitor.WatchedOutbox.SILENT;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.FurtherWorker;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/**
 * Real time, default thresholds, and the shipped rules in Prometheus and Alertmanager. Routine
 * operations raise no alert, and a stopped or frozen relay raises one in time.
 *
 * <p>Two workers with the recommended properties relay one outbox per mode. A third, in a group of
 * its own, flushes offsets once a minute as Connect does by default, and is frozen in the end.
 */
@Tag("soak")
@RequiredTool({"prometheus", "prometheus-alertmanager"})
@Timeout(1_200)
class AlertTimesIT {

  private static final String TOO_OLD = "oldest_unpublished_too_old";
  private static final String ALERT = "OutboxOldestUnpublishedTooOld";
  private static final String FIRING = "ALERTS{alertstate='firing', alertname='" + ALERT + "'}";
  private static final WatchedOutbox DEFAULT_WORKER =
      new WatchedOutbox("default_worker", "write", "outbox-cdc.json");

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(stack -> stack.workers(2));

  private final SoftAssertions softly = new SoftAssertions();
  private final List<WatchedOutbox> all = new ArrayList<>(MODES);
  private final Map<String, Double> longestDelays = new HashMap<>();
  private final Map<String, Instant> firingSince = new HashMap<>();
  private Instant nextObservation = Instant.now();
  private boolean isIdle;
  private Receiver webhook;
  private Receiver notifications;
  private Prometheus prometheus;

  @Test
  void should_stay_silent_in_routine_operation_and_alert_in_time_when_a_relay_stops()
      throws Exception {
    all.add(DEFAULT_WORKER);
    try (FurtherWorker further =
            new FurtherWorker(PIPELINE, "default", Map.of("offset.flush.interval.ms", "60000"));
        ConnectCluster alone = further.start();
        Receiver ofMonitor = new Receiver();
        Receiver ofAlertmanager = new Receiver()) {
      webhook = ofMonitor;
      notifications = ofAlertmanager;
      for (WatchedOutbox outbox : MODES) {
        PIPELINE.rest().create(outbox.install(PIPELINE));
      }
      String password = "${dir:%s:db-password}".formatted(alone.secretsFolder());
      alone.rest().create(DEFAULT_WORKER.install(PIPELINE).with("database.password", password));
      MODES.forEach(outbox -> PIPELINE.rest().awaitRunning(outbox.name()));
      alone.rest().awaitRunning(DEFAULT_WORKER.name());
      assertThat(further.log()).contains("offset.flush.interval.ms = 60000");

      try (MonitorProgram monitor =
              MonitorProgram.start(PIPELINE.stack().workFolder(), settings(alone));
          Prometheus started =
              new Prometheus(PIPELINE.stack().workFolder(), monitor, notifications)) {
        prometheus = started;
        Wait.require(
            "the first scrape", GENEROUS, () -> !prometheus.query("outbox_monitor_up").isEmpty());
        operateRoutinely();
        signal("STOP", alone.worker(0));
        try {
          stopRelays();
        } finally {
          signal("CONT", alone.worker(0));
        }
      }
    }
    softly.assertAll();
  }

  private String settings(ConnectCluster alone) throws Exception {
    return WatchedOutbox.serverSettings(PIPELINE)
        + webhook.settings()
        + "connect-clusters:\n"
        + cluster("main", PIPELINE.stack().connect(), MODES)
        + cluster("default", alone, List.of(DEFAULT_WORKER));
  }

  private static String cluster(String name, ConnectCluster connect, List<WatchedOutbox> outboxes) {
    return "  - {name: %s, urls: [%s], connectors: [%s]}\n"
        .formatted(
            name,
            connect.workers().stream()
                .map(worker -> "'" + worker.restUrl() + "'")
                .collect(Collectors.joining(", ")),
            outboxes.stream()
                .map(outbox ->
                    "{name: %s, server: main%s}"
                        .formatted(
                            outbox.name(), outbox.isPolled() ? "" : ", slot: " + outbox.name()))
                .collect(Collectors.joining(", ")));
  }

  private void operateRoutinely() throws Exception {
    ConnectCluster connect = PIPELINE.stack().connect();
    Instant start = Instant.now();
    runUntil(AlertTimesIT::isUpToDate);
    report("start");

    // The slowest takeover: the leader survives, and waits for the lost worker.
    ConnectWorker leader = connect.leader();
    ConnectWorker lost = connect.workers().get(connect.worker(0).equals(leader) ? 1 : 0);
    List<WatchedOutbox> moved = MODES.stream().filter(each -> hasTaskOn(lost, each)).toList();
    assertThat(moved).isNotEmpty();
    lost.kill();
    runUntil(() -> moved.stream().noneMatch(each -> hasTaskOn(lost, each)) && isUpToDate());
    report("takeover of " + moved.stream().map(WatchedOutbox::name).toList());

    runDuring(lost::start);
    for (ConnectWorker worker : connect.workers()) {
      runDuring(worker::stop);
      runDuring(worker::start);
      runUntil(() ->
          MODES.stream().allMatch(each -> PIPELINE.rest().status(each.name()).running())
              && isUpToDate());
    }
    report("rolling restart");

    isIdle = true;
    runUntilSecond(Instant.now(), 110);
    runUntilSecond(start, 200);
    isIdle = false;
    report("idle");
    System.out.printf("[alerts] %d s of routine operation%n", seconds(start, Instant.now()));

    softly.assertThat(webhook.alerts()).as("the monitor's alerts").isEmpty();
    softly.assertThat(notifications.alerts()).as("Alertmanager's notifications").isEmpty();
    softly.assertThat(prometheus.query("max_over_time(ALERTS{alertstate='firing'}[1h])")).isEmpty();
    softly
        .assertThat(PIPELINE.texts("SELECT last_publish_error FROM outbox_status"))
        .containsOnlyNulls();
  }

  private void stopRelays() throws Exception {
    Instant stopped = Instant.now();
    MODES.forEach(outbox -> PIPELINE.rest().stop(outbox.name()));
    runUntil(() -> PIPELINE.rest().status(SILENT.name()).tasks().isEmpty());
    PIPELINE.run(SILENT.write(5));
    runUntil(() -> PIPELINE.texts("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
    Instant disconnected = Instant.now(); // wal_sender_timeout has ended the frozen connection
    runUntilSecond(disconnected, 120);

    for (WatchedOutbox outbox : all) {
      Instant posted =
          webhook.await(outbox.name(), GENEROUS, each -> each.fires(TOO_OLD, outbox)).at();
      Instant firing = firingSince.getOrDefault(outbox.name(), Instant.now());
      Instant notified =
          notifications
              .await(
                  outbox.name(),
                  GENEROUS,
                  each ->
                      each.text("/labels/alertname").equals(ALERT)
                          && each.text("/labels/table").equals(outbox.name()))
              .at();
      System.out.printf(
          "[alerts] %s: webhook after %d s, Prometheus after %d s, Alertmanager after %d s%n",
          outbox.name(),
          seconds(stopped, posted),
          seconds(stopped, firing),
          seconds(stopped, notified));
      softly.assertThat(posted).as(outbox.name()).isBetween(stopped, stopped.plusSeconds(80));
      softly.assertThat(firing).as(outbox.name()).isBetween(stopped, stopped.plusSeconds(100));
    }
    System.out.printf(
        "[alerts] frozen worker: disconnected after %d s, watched for %d s%n",
        seconds(stopped, disconnected), seconds(stopped, Instant.now()));
    softly.assertThat(webhook.alerts()).allMatch(Receiver.Alert::isFiring);
    softly.assertThat(notifications.alerts()).allMatch(Receiver.Alert::isFiring);
    softly.assertThat(prometheus.query(FIRING)).hasSize(all.size());
  }

  private static boolean hasTaskOn(ConnectWorker worker, WatchedOutbox outbox) {
    return PIPELINE.rest().status(outbox.name()).tasks().stream()
        .anyMatch(task -> task.workerId().equals(worker.id()));
  }

  private static boolean isUpToDate() throws Exception {
    return PIPELINE
        .texts("SELECT 1 FROM outbox_status WHERE (relay_delay < '12s') IS NOT TRUE")
        .isEmpty();
  }

  private void runDuring(Runnable action) throws Exception {
    CompletableFuture<Void> done = CompletableFuture.runAsync(action);
    runUntil(done::isDone);
    done.get();
  }

  private void runUntilSecond(Instant start, int second) {
    runUntil(() -> seconds(start, Instant.now()) >= second);
  }

  /** Writes and observes twice a second. A condition may fail while the workers rebalance. */
  private void runUntil(Callable<Boolean> condition) {
    Wait.require(
        "the next step",
        Duration.ofMinutes(4),
        () -> {
          if (Instant.now().isBefore(nextObservation)) {
            return false;
          }
          writeAndObserve();
          nextObservation = Instant.now().plusMillis(400);
          return condition.call();
        });
  }

  private void writeAndObserve() throws Exception {
    if (!isIdle) {
      PIPELINE.run(
          all.stream()
              .filter(outbox -> !outbox.equals(SILENT))
              .map(outbox -> outbox.write(2))
              .toArray(String[]::new));
    }
    for (String row :
        PIPELINE.texts(
            "SELECT outbox_table || ' ' || round(extract(epoch FROM relay_delay), 1)"
                + " FROM outbox_status WHERE relay_delay IS NOT NULL")) {
      int space = row.indexOf(' ');
      longestDelays.merge(row.substring(0, space), Double.valueOf(row.substring(space)), Math::max);
    }
    for (JsonNode labels : prometheus.query(FIRING)) {
      firingSince.putIfAbsent(labels.path("table").asText(), Instant.now());
    }
  }

  private void report(String phase) {
    System.out.printf("[alerts] longest relay_delay in seconds, %s: %s%n", phase, longestDelays);
    longestDelays.clear();
  }

  private static long seconds(Instant from, Instant to) {
    return Duration.between(from, to).toSeconds();
  }

  private static void signal(String signal, ConnectWorker worker) throws Exception {
    String command = "kill -%s %d".formatted(signal, worker.pid());
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }
}
