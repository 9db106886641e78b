package org.outboxconnect.monitor.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.ConnectSamples;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Login;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Restart;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;
import org.outboxconnect.stack.process.Wait;

/** The end of the program is quiet, whatever Kafka Connect does at that moment. */
class ClosingTest {

  private static final Duration GENEROUS = Duration.ofSeconds(20);
  private static final ConnectSample FAILED =
      ConnectSamples.of(
          "c", ConnectSample.RUNNING, List.of(new Task(0, ConnectSample.FAILED, "w")), null);

  private final List<Throwable> uncaught = Collections.synchronizedList(new ArrayList<>());
  private final Thread.UncaughtExceptionHandler before =
      Thread.getDefaultUncaughtExceptionHandler();

  @BeforeEach
  void watch() {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> uncaught.add(failure));
  }

  @AfterEach
  void restore() {
    Thread.setDefaultUncaughtExceptionHandler(before);
  }

  @Test
  void should_end_quietly_when_a_request_hangs() throws Exception {
    for (int round = 0; round < 20; round++) {
      try (OddWorker worker = new OddWorker().hang("/connectors/c/config")) {
        ConnectClusters clusters =
            ConnectClusters.of(
                List.of(config(worker.url(), null)), GENEROUS, InstantSource.system());
        clusters.of("orders").ask();
        Wait.require("the request", GENEROUS, () -> !worker.requests().isEmpty());
        clusters.close();
      }
    }
    awaitNoThreads();
    assertThat(uncaught).isEmpty();
  }

  @Test
  void should_end_quietly_when_a_restart_fails_or_comes_too_late() throws Exception {
    Login unreadable =
        new Login(
            "u",
            () -> {
              throw new IllegalStateException("no such file");
            });
    try (OddWorker worker = new OddWorker()) {
      ExecutorService threads =
          java.util.concurrent.Executors.newFixedThreadPool(
              2,
              new org.outboxconnect.diagnosis.internal.thread.SmallThreads(
                  "outbox-monitor-connect"));
      ClusterWatch cluster =
          new ClusterWatch(
              config(worker.url(), unreadable),
              ConnectClusters.http(threads),
              GENEROUS,
              InstantSource.fixed(Instant.EPOCH));
      cluster.restartIfDue(FAILED, Optional.empty());
      cluster.restartIfDue(FAILED, Optional.empty());
      cluster.close();
      cluster.restartIfDue(FAILED, Optional.empty());
      threads.shutdownNow();
    }
    awaitNoThreads();
    assertThat(uncaught).isEmpty();
  }

  private static ConnectClusterConfig config(URI url, Login login) {
    return new ConnectClusterConfig(
        "main",
        List.of(url),
        login,
        List.of(new Watched("c", "orders", "outbox")),
        new Restart(3, Duration.ofMillis(1), Duration.ofMillis(1)),
        List.of());
  }

  private static void awaitNoThreads() {
    Wait.require(
        "the end of all threads",
        GENEROUS,
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("outbox-monitor-connect")));
  }
}
