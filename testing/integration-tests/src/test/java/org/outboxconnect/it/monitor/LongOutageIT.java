package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * One server is down, the name of another does not resolve, and the password of a third has
 * changed. The monitor reports all three, grows neither in memory nor in threads, and recovers
 * without a restart. At one poll a second, two minutes stand for half an hour at the default poll
 * interval; {@code -Doutage.minutes} changes the duration.
 */
@Tag("soak")
class LongOutageIT {

  private static final Duration OUTAGE = Duration.ofMinutes(Long.getLong("outage.minutes", 2));
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(2);
  private static final String NAME = "database.example";
  private static final List<String> SERVERS = List.of("killed", "unnamed", "locked");
  private static final long RESERVE_KILOBYTES = 8 << 10;
  private static final int RESERVE_THREADS = 2;

  private static WorkFolder work;
  private static final List<PostgresServer> RUNNING = new ArrayList<>();

  private final Path hosts = work.folder("names").resolve("hosts");

  @BeforeAll
  static void start() throws SQLException {
    work = WorkFolder.create();
    for (String name : SERVERS) {
      PostgresServer server = PostgresServer.builder().start(work);
      RUNNING.add(server);
      run(
          server,
          "CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor",
          "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name));
    }
  }

  @AfterAll
  static void stop() {
    RUNNING.forEach(PostgresServer::close);
    work.close();
  }

  @Test
  void should_stay_flat_and_recover_when_servers_were_away_for_long() throws Exception {
    name(NAME);
    try (MonitorProgram monitor = MonitorProgram.start(work, settings(), flags())) {
      awaitUp(monitor, 1);

      RUNNING.get(0).kill();
      name("other.example");
      run(RUNNING.get(2), "ALTER ROLE watcher PASSWORD 'changed'");
      awaitUp(monitor, 0);
      long pid = monitor.pid();
      Footprints outage = watch(monitor);

      RUNNING.get(0).start();
      name(NAME);
      run(RUNNING.get(2), "ALTER ROLE watcher PASSWORD 'watcher'");
      awaitUp(monitor, 1);

      System.out.println("[outage] " + outage);
      assertThat(monitor.pid()).isEqualTo(pid);
      assertThat(outage.lateKilobytes())
          .isLessThanOrEqualTo(outage.earlyKilobytes() + RESERVE_KILOBYTES);
      assertThat(outage.lateThreads()).isLessThanOrEqualTo(outage.earlyThreads() + RESERVE_THREADS);
    }
  }

  /** Only this name is known to the monitor; Java reads the file when it asks again. */
  private void name(String name) throws IOException {
    Files.writeString(hosts, "127.0.0.1 %s localhost%n".formatted(name));
  }

  private List<String> flags() {
    return List.of(
        "-Xmx32m",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Djdk.net.hosts.file=" + hosts,
        "-Dsun.net.inetaddr.ttl=1"); // else Java remembers a name for half a minute
  }

  private static String settings() {
    StringBuilder settings = new StringBuilder("poll-interval: 1s\nservers:\n");
    for (int index = 0; index < SERVERS.size(); index++) {
      String host = SERVERS.get(index).equals("unnamed") ? NAME : "127.0.0.1";
      settings.append(
          """
            - name: %s
              url: jdbc:postgresql://%s:%d/postgres
              user: watcher
              password: watcher
          """
              .formatted(SERVERS.get(index), host, RUNNING.get(index).port()));
    }
    return settings.toString();
  }

  /** Ends the monitor's connections until it says of each server what is expected. */
  private static void awaitUp(MonitorProgram monitor, int up) {
    Wait.require(
        "the monitor to show all servers with up = " + up,
        CdcPipeline.GENEROUS,
        () -> {
          if (up == 0) { // who is connected doesn't ask for names or passwords again
            endConnections(RUNNING.get(1));
            endConnections(RUNNING.get(2));
          }
          return showsAll(monitor, up);
        });
  }

  private static void endConnections(PostgresServer server) throws SQLException {
    run(server, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'watcher'");
  }

  private static boolean showsAll(MonitorProgram monitor, int up) {
    try {
      String metrics = monitor.scrape();
      return SERVERS.stream()
          .allMatch(name ->
              metrics.contains("outbox_monitor_up{server=\"%s\"} %d.0".formatted(name, up)));
    } catch (IOException notYet) {
      return false;
    }
  }

  private static Footprints watch(MonitorProgram monitor) throws IOException {
    List<Long> kilobytes = new ArrayList<>();
    List<Long> threads = new ArrayList<>();
    long moment = System.nanoTime();
    for (long look = 0; look < OUTAGE.dividedBy(BETWEEN_LOOKS); look++) {
      moment += BETWEEN_LOOKS.toNanos();
      while (System.nanoTime() < moment) {
        LockSupport.parkNanos(moment - System.nanoTime());
      }
      assertThat(monitor.scrape()).doesNotContainPattern("outbox_monitor_up\\{[^}]*} 1");
      assertThat(monitor.scrape()).contains("outbox_slot_verdict{");
      Map<String, Long> status = monitor.processStatus();
      kilobytes.add(status.get("VmRSS"));
      threads.add(status.get("Threads"));
    }
    return Footprints.of(kilobytes, threads);
  }

  private static void run(PostgresServer server, String... statements) throws SQLException {
    try (Connection connection = server.connect();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** The largest values of the first half of the time and of the second. */
  private record Footprints(
      long earlyKilobytes, long lateKilobytes, long earlyThreads, long lateThreads) {

    static Footprints of(List<Long> kilobytes, List<Long> threads) {
      int half = kilobytes.size() / 2;
      return new Footprints(
          Collections.max(kilobytes.subList(0, half)),
          Collections.max(kilobytes.subList(half, kilobytes.size())),
          Collections.max(threads.subList(0, half)),
          Collections.max(threads.subList(half, threads.size())));
    }
  }
}
