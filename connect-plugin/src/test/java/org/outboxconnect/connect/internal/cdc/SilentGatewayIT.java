package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.stack.net.TcpProxy;

/** A gateway drops open connections without telling either end, and passes new ones. */
@Tag("extended")
@Timeout(value = 80, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SilentGatewayIT {

  /** No reader can resume before the server has freed the slot. */
  private static final int WAL_SENDER_TIMEOUT_SECONDS = 5;

  private static final int QUERY_TIMEOUT_SECONDS = 30;
  private static final int MARGIN_SECONDS = 15;

  /** Meanwhile, Debezium gets stuck in the query that it runs once per status interval. */
  private static final String END_OWN_CONNECTION =
      "SELECT pg_sleep(1); SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'outbox-cdc'";

  @Test
  void should_resume_when_all_connections_are_dropped() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        TcpProxy oldRoute = TcpProxy.to(database.server().host(), database.server().port());
        TcpProxy gateway = TcpProxy.to(oldRoute.host(), oldRoute.port())) {
      Map<String, String> settings =
          database.settings("database.port", Integer.toString(gateway.port()));

      assertThat(timeToResume(database, settings, gateway, oldRoute))
          .isLessThan(Duration.ofSeconds(QUERY_TIMEOUT_SECONDS + MARGIN_SECONDS));
    }
  }

  /** With a socket factory of the user's, Debezium runs on its plain path. */
  @Test
  void should_resume_when_only_the_readers_connections_are_dropped() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        TcpProxy oldRoute = TcpProxy.to(database.server().host(), database.server().port());
        TcpProxy gateway = TcpProxy.to(oldRoute.host(), oldRoute.port())) {
      StreamSockets.port = gateway.port();
      Map<String, String> settings =
          database.settings("driver.socketFactory", StreamSockets.class.getName());

      assertThat(timeToResume(database, settings, gateway, oldRoute))
          .isLessThan(Duration.ofSeconds(WAL_SENDER_TIMEOUT_SECONDS + MARGIN_SECONDS));
    }
  }

  /** The task's own thread stops Debezium then, and would wait for an answer forever. */
  @Test
  void should_resume_when_the_session_fails_beside_debeziums_dropped_connections()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        TcpProxy oldRoute = TcpProxy.to(database.server().host(), database.server().port());
        TcpProxy gateway = TcpProxy.to(oldRoute.host(), oldRoute.port())) {
      StreamSockets.port = gateway.port();
      Map<String, String> settings =
          database.settings(
              "driver.socketFactory",
              StreamSockets.class.getName(),
              "status.update.interval.ms",
              "100");

      assertThat(timeToResume(database, settings, gateway, oldRoute, END_OWN_CONNECTION))
          .isLessThan(Duration.ofSeconds(WAL_SENDER_TIMEOUT_SECONDS + MARGIN_SECONDS));
    }
  }

  private static List<String> debeziumThreads(Map<String, String> settings) {
    String suffix = "-%s-change-event-source-coordinator".formatted(settings.get("topic.prefix"));
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.endsWith(suffix))
        .toList();
  }

  private static Duration timeToResume(
      CdcDatabase database,
      Map<String, String> settings,
      TcpProxy gateway,
      TcpProxy oldRoute,
      String... afterDrop)
      throws Exception {
    database.run(
        "ALTER DATABASE %s SET wal_sender_timeout = '%ds'"
            .formatted(settings.get("database.dbname"), WAL_SENDER_TIMEOUT_SECONDS));
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      database.write("outbox_write", 1, 1);
      task.await(1);
      database.requireLiveStream(task);
      List<String> dropped = database.senders();
      assertThat(oldRoute.connections()).isPositive();
      gateway.moveTo(database.server().port());
      oldRoute.stall();
      long start = System.nanoTime();
      database.run(afterDrop);
      database.write("outbox_write", 2, 3);

      task.pollUntil(() -> task.payloads.contains(3));

      Duration time = Duration.ofNanos(System.nanoTime() - start);
      assertThat(task.payloads.stream().distinct()).containsExactly(1, 2, 3);
      task.pollUntil(() -> !dropped.containsAll(database.senders()));
      database.requireLiveStream(task);
      assertThat(debeziumThreads(settings)).hasSize(1);
      return time;
    }
  }
}
