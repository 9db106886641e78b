package org.outboxconnect.it.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * What the monitor costs with three servers of fifty slots each: its memory is held to bounds, its
 * times are printed, because a test of times would fail on a busy machine. The time in the database
 * is what the servers count, without the size of the WAL directory, which is asked for once a
 * minute by default. {@code -Dcost.minutes} says for how long; ten by default.
 */
@Tag("soak")
class MonitorCostIT {

  private static final int SERVERS = 3;
  private static final int SLOTS = 50;
  private static final long MAX_JAR_BYTES = 6L << 20;
  private static final Duration TIME = Duration.ofMinutes(Long.getLong("cost.minutes", 10));
  private static final Duration BETWEEN_SCRAPES = Duration.ofSeconds(15);
  private static final int STARTS = 5;
  private static final Pattern POLLS =
      Pattern.compile("^outbox_monitor_polls_total\\{[^}]*} (\\S+)$", Pattern.MULTILINE);

  private static WorkFolder work;
  private static final List<PostgresServer> RUNNING = new ArrayList<>();

  @BeforeAll
  static void start() throws SQLException {
    work = WorkFolder.create();
    for (int number = 0; number < SERVERS; number++) {
      PostgresServer server =
          PostgresServer.builder()
              .setting("max_replication_slots", String.valueOf(SLOTS))
              .start(work);
      RUNNING.add(server);
      makeSlots(server);
    }
  }

  private static void makeSlots(PostgresServer server) throws SQLException {
    try (Connection connection = server.connect();
        Statement statement = connection.createStatement()) {
      for (int slot = 0; slot < SLOTS; slot++) {
        statement.execute(
            "SELECT pg_create_logical_replication_slot('outbox_%d', 'pgoutput')".formatted(slot));
      }
      statement.execute("CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor");
    }
  }

  @AfterAll
  static void stop() {
    RUNNING.forEach(PostgresServer::close);
    work.close();
  }

  /** The flags of the second line are those that the README recommends. */
  @ParameterizedTest
  @CsvSource({
    "128, -Xmx32m",
    "96, -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xss256k -XX:ReservedCodeCacheSize=16m"
  })
  void should_stay_small_when_it_watches_many_slots(int megabytes, String flags) throws Exception {
    List<Double> starts = new ArrayList<>();
    for (int start = 1; start < STARTS; start++) {
      try (MonitorProgram monitor = start(flags, starts)) {
        assertThat(monitor.scrape()).contains("slot=\"outbox_49\"");
      }
    }
    try (MonitorProgram monitor = start(flags, starts)) {
      double pollMillis = databaseMillisPerPoll(monitor);
      long peak = monitor.processStatus().get("VmHWM");
      Collections.sort(starts);

      System.out.printf(
          "[cost] %s: first metrics after %.2f s (median of %d, %.2f to %.2f), VmHWM %.1f MB,"
              + " database time %.1f ms for a poll of %d slots, jar %.2f MB%n",
          flags,
          starts.get(STARTS / 2),
          STARTS,
          starts.get(0),
          starts.get(STARTS - 1),
          peak / 1024.0,
          pollMillis,
          SLOTS,
          Files.size(MonitorProgram.jar()) / 1048576.0);
      assertThat(peak).isLessThanOrEqualTo(megabytes * 1024L);
      assertThat(Files.size(MonitorProgram.jar())).isLessThanOrEqualTo(MAX_JAR_BYTES);
    }
  }

  private static MonitorProgram start(String flags, List<Double> seconds) throws IOException {
    long begin = System.nanoTime();
    MonitorProgram monitor = MonitorProgram.start(work, settings(), List.of(flags.split(" ")));
    seconds.add(secondsUntilMetrics(monitor, begin));
    return monitor;
  }

  private static String settings() {
    String servers =
        IntStream.range(0, SERVERS)
            .mapToObj(number ->
                """
                  - name: server-%d
                    url: %s
                    user: watcher
                    password: watcher
                    wal-directory-interval: 1d
                """
                    .formatted(number, RUNNING.get(number).jdbcUrl()))
            .collect(Collectors.joining());
    return "servers:\n" + servers;
  }

  private static double secondsUntilMetrics(MonitorProgram monitor, long begin) {
    while (!isPolled(monitor)) {
      LockSupport.parkNanos(5_000_000);
      assertThat(System.nanoTime() - begin).as("it starts").isLessThan(60_000_000_000L);
    }
    return (System.nanoTime() - begin) / 1e9;
  }

  private static boolean isPolled(MonitorProgram monitor) {
    try {
      return monitor.scrape().contains("outbox_slot_verdict{");
    } catch (IOException notYet) {
      return false;
    }
  }

  /** Lets time pass, and divides what the servers then have spent by the number of polls. */
  private static double databaseMillisPerPoll(MonitorProgram monitor) throws Exception {
    double polls = polls(monitor);
    double millis = activeMillis();
    long moment = System.nanoTime();
    for (long scrape = 0; scrape < TIME.dividedBy(BETWEEN_SCRAPES); scrape++) {
      moment += BETWEEN_SCRAPES.toNanos();
      while (System.nanoTime() < moment) {
        LockSupport.parkNanos(moment - System.nanoTime());
      }
      assertThat(monitor.scrape()).contains("slot=\"outbox_49\"");
    }
    return (activeMillis() - millis) / (polls(monitor) - polls);
  }

  private static double polls(MonitorProgram monitor) throws IOException {
    return POLLS
        .matcher(monitor.scrape())
        .results()
        .mapToDouble(poll -> Double.parseDouble(poll.group(1)))
        .sum();
  }

  /** Time that all servers have spent in statements of the monitor's database. */
  private static double activeMillis() throws SQLException {
    double sum = 0;
    for (PostgresServer server : RUNNING) {
      try (Connection elsewhere = server.dataSource("template1").getConnection();
          Statement statement = elsewhere.createStatement();
          ResultSet found =
              statement.executeQuery(
                  "SELECT active_time FROM pg_stat_database WHERE datname = 'postgres'")) {
        found.next();
        sum += found.getDouble(1);
      }
    }
    return sum;
  }
}
